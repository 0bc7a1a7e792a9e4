// Package profile stores the client's data on disk, in the XDG base directories:
// the configuration (a commented TOML file), account keys, drafts, unacknowledged
// messages, read positions, and a cache of each room's newest records to display
// before a server responds. A file that cannot be read is named in the error and
// never overwritten. Read profile.go first.
//
// A user has one profile per cluster, named "user@place". The place is the
// address at which the cluster was first reached. The file servers.json maps
// every known router and cluster to its place.
//
// At startup, client/chat calls LastPlace to find where its routers led before,
// opens that profile and displays what Load returns. Once a router responds, Place
// returns the place of that router's cluster. This is usually the open profile,
// but differs if another cluster now runs at the address. SetPlace records the
// result for the next start. After that, the client calls Save and SaveRoom every
// few seconds, and Close on exit.
//
// The package starts no goroutines, and the caller decides when to save.
package profile

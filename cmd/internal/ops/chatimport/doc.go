// Package chatimport adds the history of Slack, Discord or Mattermost to the storage of a stopped cluster, new or used.
// Start with import.go.
//
// Load reads an export with package source, and puts its messages in a temporary database (sorter.go). Check compares
// the export with the cluster and the operator's plan (choose_users.go, choose_rooms.go), and converts every message
// without storing it. Write then stores accounts, rooms and room lists, in that order, as ordinary records. Storage
// validates nothing, so message_records.go applies the rules that shards would.
//
// # Repeating an import
//
// The import keeps no state of its own. Message IDs derive from the source's IDs, and the accounts room records which
// account and rooms each user and channel became (origins.go). Each append holds whole messages. Resuming after a crash
// and adding a later export are therefore the same operation: store what is missing. renames.go recognizes the
// Mattermost users and channels whose names have changed since.
package chatimport

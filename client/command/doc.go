// Package command runs input lines for any front end. It also completes words and finds the palette's choices. It does
// no drawing and starts no goroutines: a command checks its arguments against the state, and then calls a method of
// Program or passes a request to Program.Query. Read dispatch.go first, then handlers.go.
//
// To add a command, add entries to syntax.CommandGroups and to handlers.
package command

// Package command runs input lines for any front end. It also completes words and finds the palette's choices. It does
// no drawing and starts no goroutines: a command checks its arguments against the state, and then calls a method of
// Program or passes a request to Program.Query. Read dispatch.go first, then handlers.go.
//
// # Adding a slash command
//
//  1. Declare the command in client/command/syntax/command_table.go, and handle it in client/command/handlers.go. The
//     row states where the command runs, what it opens and targets, whether it carries text, and whether it may be
//     repeated; see behaviour.go. Every client follows the row.
//  2. For a new operation of the front end, add a method to Program in client/command/dispatch.go, and implement it in
//     client/chat/slash_commands.go. If it opens something on a screen, replace it in client/plain/slash_commands.go,
//     or give the row NeedsScreen.
//  3. Update the golden files with go test ./client/command ./client/tui -update, and run go generate ./resources/docs.
package command

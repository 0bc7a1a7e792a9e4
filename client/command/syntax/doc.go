// Package syntax defines the slash commands and parses input lines. It does not run commands; client/command does. It
// is separate because client/state also parses lines, to remove edited and deleted messages from the input history.
// Read command_table.go first.
package syntax

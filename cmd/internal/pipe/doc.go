// Package pipe connects rooms to streams. It is the engine of px send, which posts its input, and of px tail, which
// follows one room or all private rooms of a user. Both continue across failovers.
//
// It does not parse flags, log in or format messages: cmd/px passes in a session, writers and functions that print.
// Interactive chat is in client/tui.
//
// Start with send.go or tail.go.
package pipe

// Package pending holds what the user has entered and what has not taken effect yet, apart from the messages in a room's
// outbox: lines that wait for their place, changes that wait for their turn, and text that was not sent. It has no
// rooms, requests or timers: client/chat calls the transition that describes what has happened.
//
// Its guarantee is that a line with the user's text runs, waits, is listed as not sent, or was discarded by the user.
// Read tracker.go first, then destination.go and actions.go.
package pending

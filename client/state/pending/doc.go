// Package pending holds what the user has entered and what has not taken effect yet, apart from the messages in a room's
// outbox: lines that wait for their place, changes that wait for their turn, and text that was not sent. It has no
// rooms, requests or timers.
package pending

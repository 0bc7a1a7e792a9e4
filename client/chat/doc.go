// Package chat holds the session operations that all interactive front ends share: logging in and registering a name,
// running requests in the background, keeping the personal room up to date, changing room settings, finding a date in
// the history, and time zones. It also words their results for the user.
//
// It does not own the state or an event loop, and does not draw or read keys. A front end owns a state.State and an
// Effects, and runs the functions that arrive on Effects.Results in its own goroutine. Read effects.go first.
package chat

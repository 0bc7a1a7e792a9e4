//go:build !linux

package app

// RelaxTimers does nothing, because only Linux has a configurable timer slack.
func RelaxTimers() {}

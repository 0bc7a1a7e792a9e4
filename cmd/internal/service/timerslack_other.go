//go:build !linux

package service

// RelaxTimers does nothing, because only Linux has a configurable timer slack.
func RelaxTimers() {}

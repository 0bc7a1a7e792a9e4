// Package service adapts the px process to its operating system: signals, systemd, log files, the time zone, the CA
// roots, and the tuning of memory and timers for long-running servers.
//
// It does not parse flags or start nodes; see cmd/internal/cmdline and cmd/internal/app. Most of its functions change
// the whole process, so only package main should call them.
//
// Start with signals.go.
package service

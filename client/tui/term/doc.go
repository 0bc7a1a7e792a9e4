// Package term connects tcell to terminals: the process's own, and those of remote users who share the process. It
// normalizes their input before tcell parses it, and names keys. It does not draw, and does not know what a key does.
// Read screen.go first, then normalize_input.go and remote_terminals.go.
package term

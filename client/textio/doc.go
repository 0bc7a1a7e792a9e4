// Package textio reads and formats lines for line-oriented front ends and commands. It turns arbitrary program output
// into valid message text, formats untrusted messages so that they cannot control a terminal or impersonate a user, and
// describes outages. It does not address a screen or post anything. Read line_reader.go first.
package textio

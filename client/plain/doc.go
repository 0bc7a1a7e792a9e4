// Package plain is the line-mode chat client, for screen readers, scripts and terminals without cursor addressing. It
// prints messages as they arrive and runs each input line with client/command. It never draws on a screen, marks a
// message as read or saves drafts. Read line_client.go first, then slash_commands.go.
package plain

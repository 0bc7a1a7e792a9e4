// Package plain is line mode: the front end of chat.Controller for screen readers, scripts and terminals without cursor
// addressing. It passes each input line to the controller, and prints the messages, the notices and the room to which
// input goes. It never draws on a screen, marks a message as read or saves drafts. Read line_client.go first, then
// input_lines.go; script.go has the rules for piped input.
package plain

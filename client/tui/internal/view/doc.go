// Package view lays out and draws the chat page: the conversation, the header, the side panes and the input line. A
// Frame holds its inputs, and the drawing methods return what became visible. The package never changes the state: the
// caller scrolls, marks messages as read and loads history. Read frame.go first, then draw_conversation.go and
// conversation_rows.go.
package view

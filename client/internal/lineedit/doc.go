// Package lineedit is a line editor with readline's operations, undo, history and completion. An Input is a value, and
// its methods return modified copies. The package does not read keys or draw, and knows nothing about messages or
// commands: callers supply the history and the completion candidates. Read editor.go first.
package lineedit

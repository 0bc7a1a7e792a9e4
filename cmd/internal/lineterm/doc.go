// Package lineterm edits the input of line mode, in a local terminal and over SSH.
package lineterm

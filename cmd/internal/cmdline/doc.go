// Package cmdline extends the command-line library with what all px commands share: flag constructors, flags after
// arguments, usage errors, confirmation prompts, progress lines, man pages and shell completion.
//
// It defines no commands and does not connect to a cluster; the commands are in cmd/px.
//
// Start with flag_constructors.go, then reorder_args.go.
package cmdline

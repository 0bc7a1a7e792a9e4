// Package cmdline extends the command-line library with what all px commands share: subcommands, old spellings, flags
// after arguments, --env-file, usage errors, confirmation prompts, progress lines, help, man pages and shell completion.
//
// It defines no commands and does not connect to a cluster; the commands are in cmd/px.
//
// Start with Run in command_tree.go. aliases.go has the table of old spellings. help_page.go builds the documentation
// of a command, which help_text.go and manpage.go format.
package cmdline

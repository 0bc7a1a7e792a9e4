package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"positivity-exchange/client/markup"
)

// printTable aligns tab-separated rows in columns. It sanitizes the text, so that data from servers cannot control
// the terminal.
func printTable(to io.Writer, rows func(io.Writer)) error {
	var text, trimmed strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	rows(w)
	w.Flush()                                                     //nolint:errcheck // writing to a strings.Builder cannot fail
	for row := range strings.Lines(markup.Clean(text.String())) { // An empty last cell leaves spaces, which a terminal would wrap.
		trimmed.WriteString(strings.TrimRight(row, " \n") + "\n")
	}
	_, err := io.WriteString(to, trimmed.String())
	return err
}

// count formats a number with a noun: "1 session", "2 sessions".
func count(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprint(n, " ", thing, "s")
}

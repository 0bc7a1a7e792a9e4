package pipe

import (
	"context"
	"io"
	"strings"

	"positivity-exchange/client/parts"
	"positivity-exchange/client/textio"
)

// readWhole returns the whole input as one text, as a terminal would display it. It reads to the end even if the text
// is too long for a message, because closing the pipe would kill the program that writes the input.
func readWhole(ctx context.Context, input io.Reader) (text string, err error) {
	lines, ended := make(chan textio.InputLine), make(chan error, 1)
	go func() {
		ended <- textio.ReadLines(ctx, input, lines)
		close(lines)
	}()
	var whole strings.Builder
	size := 0
	for line := range lines {
		if !line.More {
			line.Text += "\n"
		}
		if size += len(line.Text); size <= parts.MaxText+1 { // Allow for the final newline, which is trimmed.
			whole.WriteString(line.Text)
		}
	}
	if size > parts.MaxText+1 {
		return "", parts.TooLong(size)
	}
	return strings.TrimRight(whole.String(), "\n"), <-ended
}

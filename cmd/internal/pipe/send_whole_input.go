package pipe

import (
	"context"
	"io"
	"strings"

	"positivity-exchange/client/parts"
	"positivity-exchange/client/textio"
	"positivity-exchange/resources/contain"
)

// ReadWhole returns the whole input as one text, as a terminal would display it. It reads to the end even if the text
// is too long for a message, because closing the pipe would kill the program that writes the input.
func ReadWhole(ctx context.Context, input io.Reader) (text string, err error) {
	lines, ended := make(chan textio.InputLine), make(chan error, 1)
	go func() { // This may outlive ctx, because a read cannot be cancelled.
		defer contain.Guard(ctx)
		ended <- textio.ReadLines(ctx, input, lines)
	}()
	var whole strings.Builder
	for size := 0; ; {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case err := <-ended:
			if size > parts.MaxText+1 {
				return "", parts.TooLong(size)
			}
			return strings.TrimRight(whole.String(), "\n"), err
		case line := <-lines:
			if !line.More {
				line.Text += "\n"
			}
			if size += len(line.Text); size <= parts.MaxText+1 { // Allow for the final newline, which is trimmed.
				whole.WriteString(line.Text)
			}
		}
	}
}

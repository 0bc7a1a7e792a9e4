package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestTransferLine(t *testing.T) {
	for _, c := range []struct {
		done, of, lately uint64
		took             time.Duration
		want             string
	}{
		{0, 0, 0, 0, "░░░░░░░░░░░░░░░░░░░░░░░░   0 %  0 of 1"},
		{50, 200, 50, 5 * time.Second, "██████░░░░░░░░░░░░░░░░░░  25 %  50 of 200  10/s  15s left"},
		{200, 200, 100, 10 * time.Second, "████████████████████████ 100 %  200 of 200  10/s  0s left"},
		{300, 200, 100, 10 * time.Second, "████████████████████████ 100 %  300 of 300  10/s  0s left"},
	} {
		if got := transferLine(c.done, c.of, c.lately, c.took); got != c.want {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}

func TestProgressLineIsOverwrittenAndCleared(t *testing.T) {
	var b bytes.Buffer
	p := &transferProgress{ProgressLine: cmdline.ProgressLine{Out: &b, OnTerminal: true}}
	p.show(1, 2)
	p.last = time.Now().Add(time.Hour) // suppresses the next update, however late it comes
	p.show(2, 2)
	p.Clear()
	if got := b.String(); strings.Count(got, "\r") != 2 || !strings.HasSuffix(got, "\r\x1b[K") || strings.Contains(got, "\n") {
		t.Errorf("got %q", got)
	}
	b.Reset()
	p = &transferProgress{ProgressLine: cmdline.ProgressLine{Out: &b}}
	p.show(1, 2)
	p.Clear()
	if b.Len() > 0 {
		t.Errorf("where there is no terminal: %q", b.String())
	}
}

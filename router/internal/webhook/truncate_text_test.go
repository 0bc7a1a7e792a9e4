package webhook

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/text/encoding/unicode"

	"positivity-exchange/client/parts"
)

// buildLog returns a log of about size bytes. format is the format of a line, and takes the line number.
func buildLog(format string, size int) string {
	var log strings.Builder
	log.WriteString("make all\n")
	for i := 0; log.Len() < size; i++ {
		fmt.Fprintf(&log, format, i)
	}
	return log.String() + "error: cannot link"
}

func TestTruncatedLogsKeepTheirEnd(t *testing.T) {
	const line = "compiling file %d of the project\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(buildLog("🔥 %d\r\n", maxBody))
	if err != nil {
		t.Fatal(err)
	}
	r := newRecorder(t)
	for name, test := range map[string]struct {
		method, log string
		shortened   bool
	}{
		"within the limit":           {"PUT", buildLog(line, parts.MaxText-100), false},
		"within it, without colours": {"PUT", buildLog("\x1b[1;32mcompiling\x1b[0m %d\n", parts.MaxText+100), false},
		"just above it":              {"PUT", buildLog(line, parts.MaxText), true},
		"posted":                     {"POST", buildLog(line, parts.MaxText), true},
		"above the limit of a body":  {"PUT", buildLog(line, 3*maxBody), true},
		"one line":                   {"PUT", buildLog("größe%d", 2*maxBody), true},
		"UTF-16":                     {"PUT", utf16, true},
	} {
		status, answer := r.send(test.method, "/hook/TOKEN", "", strings.NewReader(test.log))
		text := strings.Join(r.take(), "")
		if status != 200 || !strings.HasPrefix(text, "make all\n") || !strings.HasSuffix(text, "error: cannot link") || strings.Contains(text, "\uFFFD") || strings.Contains(text, `\x`) {
			t.Errorf("%s: got %d %q, and stored %.40q … %q", name, status, answer, text, text[max(0, len(text)-40):])
		}
		if (answer != "ok") != test.shortened || (strings.Count(text, "KiB omitted") == 1) != test.shortened {
			t.Errorf("%s: got the answer %q and %d notices of an omission", name, answer, strings.Count(text, "KiB omitted"))
		}
	}
}

func TestOversizedJSONIsRejectedWhole(t *testing.T) {
	r := newRecorder(t)
	for _, size := range []int{parts.MaxText + 1, maxBody} {
		body := io.MultiReader(strings.NewReader(`{"text":"`), strings.NewReader(strings.Repeat("x", size)+`"}`)) // of unknown length
		if status, answer := r.send("POST", "/hook/TOKEN", "Content-Type: application/json", body); status != 413 || r.take() != nil {
			t.Errorf("%d bytes: got %d %q, want 413 and no message", size, status, answer)
		}
	}
}

func TestUnstoredLongMessagesAreBoundedBySize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecorder(t)
		r.stalled = make(chan struct{})
		from := &authenticatedWebhook{userQuota: r.handler.quotaOf("ci")}
		ctx := t.Context()
		for i := range 2 * maxUnstored {
			var p post
			p.Text = fmt.Sprint(i, strings.Repeat("x", parts.MaxText-10))
			go r.handler.deliver(ctx, ctx, from, p) //nolint:errcheck // the test checks the effect
			if synctest.Wait(); !from.unstored.TryAcquire(16) {
				break
			}
			from.unstored.Release(16)
		}
		close(r.stalled)
		synctest.Wait()
		if got := len(r.take()); got != maxUnstored/16 {
			t.Errorf("%d messages were kept, want %d", got, maxUnstored/16)
		}
		if !from.unstored.TryAcquire(maxUnstored) {
			t.Error("slots are still held")
		}
	})
}

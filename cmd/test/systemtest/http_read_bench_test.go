package systemtest

import (
	"bufio"
	"fmt"
	"strings"
	"testing"
	"time"
)

// BenchmarkHTTPReaders reports the router memory used by 500 HTTP readers who receive 100 messages each. Run it
// with -benchtime 1x. Expect 1.6 to 1.7 MiB.
func BenchmarkHTTPReaders(b *testing.B) {
	const readers, messages = 500, 100
	const quietAfter = 10 * time.Second // time for px to release temporary memory
	dir := b.TempDir()
	startShard(b, dir, "s1")
	router := startWebhookRouter(b, dir, "127.0.0.1:0")
	host := strings.TrimPrefix(router.addr("hooks"), "http://")
	follow := func() (lines *bufio.Scanner) {
		nc := dialPlain(b, host)
		fmt.Fprint(nc, "GET /rooms/general HTTP/1.1\r\nHost: px\r\nAccept: text/event-stream\r\n\r\n")
		lines = bufio.NewScanner(nc)
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "id: ") {
		}
		return lines
	}
	hear := func(lines *bufio.Scanner) {
		for n := 0; n < messages; {
			if !lines.Scan() {
				b.Fatalf("a reader has got %d messages: %v", n, lines.Err())
			}
			if strings.HasPrefix(lines.Text(), "data: ") {
				n++
			}
		}
	}
	first := follow()
	fillRoom(b, router.addr("client"), "general", messages)
	hear(first)
	sleep(b.Context(), quietAfter)
	before := residentMiB(b, router)
	all := []*bufio.Scanner{first}
	for range readers {
		all = append(all, follow())
	}
	fillRoom(b, router.addr("client"), "general", messages)
	for _, lines := range all {
		hear(lines)
	}
	sleep(b.Context(), quietAfter)
	b.ReportMetric(residentMiB(b, router)-before, "MiB/500-readers")
	b.ReportMetric(0, "ns/op")
}

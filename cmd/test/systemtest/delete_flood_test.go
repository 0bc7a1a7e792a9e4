package systemtest

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// TestBulkDeleteOutlastsRequestTimeout checks that the timeout applies to each request, not to the whole command.
func TestBulkDeleteOutlastsRequestTimeout(t *testing.T) {
	const said = 12 * comms.MaxChanged
	addr := fakeServer(t, func(addr string, command comms.Command) []comms.Event {
		switch command := command.(type) {
		case comms.Status:
			return onlyShard(addr)
		case comms.History:
			page := comms.HistoryPage{Room: command.Room, Head: said, Epoch: 1, Tag: command.Tag}
			last := min(command.Before-1, said)
			for seq := last - min(last, uint64(command.Limit)) + 1; seq <= last; seq++ {
				page.Records = append(page.Records, comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "eve", ID: fmt.Sprint("x.", seq), Time: time.Now().UnixMilli(), Content: "buy now"})
			}
			return []comms.Event{page}
		case comms.SetFact:
			sleep(t.Context(), 11*time.Second/12)
			return []comms.Event{comms.Done{Room: command.Room, Tag: command.Tag}}
		}
		return nil
	})
	var deleting sync.WaitGroup
	for by, flags := range map[string][]string{"an operator": {"--secret-file", secretFile(t)}, "an owner": {"--user", "ada"}} {
		deleting.Go(func() {
			out, errs, code := pxWithDefaultTimeout(append([]string{"delete", "--router", addr, "go", "--from", "eve", "--last", "10m"}, flags...)...)
			if want := fmt.Sprintln(said, "messages deleted"); code != 0 || out != want {
				t.Errorf("%s: exited with %d: %s%s, want %s", by, code, out, errs, want)
			}
		})
	}
	t.Parallel()
	deleting.Wait()
}

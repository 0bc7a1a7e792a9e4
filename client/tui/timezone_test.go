package tui

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// fixedZoneFile returns a zone file (RFC 8536, version 1) with one offset and no transitions.
func fixedZoneFile(offset time.Duration) []byte {
	data := append([]byte("TZif"), bytes.Repeat([]byte{0}, 16)...)
	for _, n := range []uint32{0, 0, 0, 0, 1, 4, uint32(offset.Seconds())} {
		data = binary.BigEndian.AppendUint32(data, n)
	}
	return append(data, "\x00\x00ZZZ\x00"...)
}

func TestSystemZoneFollowsItsFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "localtime")
	t.Setenv("TZ", ":"+file)
	synctest.Test(t, func(t *testing.T) {
		a, s := newTestApp(t, 80, 24, state.State{})
		defer s.Fini()
		for _, c := range []struct {
			data []byte
			want string
		}{
			{fixedZoneFile(345 * time.Minute), "+0545"},
			{[]byte("TZ"), "+0545"}, // still being written
			{fixedZoneFile(9 * time.Hour), "+0900"},
		} {
			if err := os.WriteFile(file, c.data, 0o600); err != nil {
				t.Fatal(err)
			}
			time.Sleep(chat.SystemZoneEvery)
			if got := a.view().Local(noon).Format("-0700"); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		}
	})
}

func TestTimeZoneIsStoredInTheAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountApp(t)
		a.typed("/set timezone Asia/Kathmandu\n")
		until("the zone is set", func() bool { return a.view().Local(noon).Format("-0700") == "+0545" })
		f.Mu.Lock()
		last := f.Facts[len(f.Facts)-1]
		f.Mu.Unlock()
		if last.Room != "@ada" || last.Key != comms.FactTimeZone || last.Value != "Asia/Kathmandu" {
			t.Errorf("stored %+v", last)
		}
		if got := (state.State{}).Restore(a.st.Save()).Personal.Remembered().TimeZone(); got != "Asia/Kathmandu" {
			t.Errorf("the next start without a server has the zone %q", got)
		}
		a.typed("/set timezone off\n")
		until("the zone is removed", func() bool { return a.chat.Location() == time.Local })
	})
}

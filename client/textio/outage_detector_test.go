package textio

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// An outage is reported only after it has lasted a while, and again only after a full recovery.
func TestOutageIsReportedOnce(t *testing.T) {
	up, down := client.RouterLink{Up: true}, client.RouterLink{Err: errors.New("refused")}
	served := client.RoomLink{Room: "go", State: client.LinkUp}
	lost := func(room, code, message string) client.Event {
		return client.RoomLink{Room: room, State: client.LinkReconnecting, Err: &client.RefusedError{Code: code, Message: message}}
	}
	broken := client.RoomLink{Room: "go", State: client.LinkReconnecting, Err: errors.New("EOF")}
	noShard := lost("go", comms.CodeNoShard, "no shard serves just now; try again")
	for name, c := range map[string]struct {
		events []client.Event // two seconds apart
		want   string
	}{
		"all is well":                     {[]client.Event{up, served}, ""},
		"a room moves":                    {[]client.Event{up, broken, served}, ""},
		"no shard serves":                 {[]client.Event{up, broken, noShard}, "#go: no shard serves just now"},
		"its shard is not reached":        {[]client.Event{up, broken}, "#go: no shard is available"},
		"two rooms, for one reason":       {[]client.Event{noShard, lost("bar", comms.CodeNoShard, "no shard serves just now")}, "#bar, #go: no shard serves just now"},
		"two rooms, for two":              {[]client.Event{noShard, lost("bar", comms.CodeStorage, "the disk is full")}, "#go: no shard serves just now|#bar: the disk is full"},
		"the cluster is gone":             {[]client.Event{broken, down, down, down}, "no router is reachable"},
		"it comes back in part":           {[]client.Event{broken, down, down, up, noShard}, "no router is reachable"},
		"it is gone twice":                {[]client.Event{down, noShard, up, served, noShard, down}, "no router is reachable|no router is reachable"},
		"the room was left":               {[]client.Event{noShard, client.Left{Room: "go"}}, ""},
		"what follows cannot be read":     {[]client.Event{lost("go", comms.CodeUnreadable, "damaged")}, ""},
		"other events tell nothing of it": {[]client.Event{noShard, client.Presence{Room: "go"}}, "#go: no shard serves just now"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var o Outage
				var told []string
				listen := func(until <-chan time.Time) {
					for {
						select {
						case <-o.Due:
							told = append(told, o.Lines()...)
						case <-until:
							return
						}
					}
				}
				for _, e := range c.events {
					o.Observe(e)
					listen(time.After(2 * time.Second))
				}
				listen(time.After(time.Hour))
				if got := strings.Join(told, "|"); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

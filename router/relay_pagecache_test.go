package router

import (
	"fmt"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
)

// TestManyRelayedClientsCatchUp checks that every client receives the messages that it missed, and that the shard is asked for
// each page about once per client.
func TestManyRelayedClientsCatchUp(t *testing.T) {
	const users, missed = 8, 2000
	const cachePageSize = 256 // records per request of the relay
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		asked := 0
		r.opts.Dial = fakeShard{
			onJoin: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Head: users * missed, HeadEpoch: 1, Epoch: 1}}
			},
			history: func(_ *fakeShardConn, q comms.History) (page []comms.Record) {
				asked++
				for seq := q.From; seq < q.From+uint64(q.Limit) && seq <= users*missed; seq++ {
					page = append(page, comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Time: 1, Content: fmt.Sprint("message ", seq)})
				}
				return page
			},
		}.dial(r)
		var all []*rawConn
		for i := range users {
			c := dialRelayed(t, r, fmt.Sprint("ada-", i))
			defer c.nc.Close()
			c.send(fmt.Sprintf(`{"_ct":"join_room","r":"go","after":{"seq":%d,"epoch":1}}`, i*missed))
			all = append(all, c)
		}
		synctest.Wait() // no client has read anything yet
		ended := make(chan bool)
		for i, c := range all {
			go func() {
				defer func() { ended <- true }()
				for seq := i*missed + 1; seq <= users*missed; seq++ {
					c.expect(fmt.Sprintf(`"c":"message %d"`, seq))
				}
			}()
		}
		for range all {
			<-ended
		}
		pages := users * (users + 1) / 2 * missed / cachePageSize
		if asked > 2*pages {
			t.Errorf("the owner was asked %d times for %d pages", asked, pages)
		}
	})
}

// TestCatchUpSkipsExpiredRecords checks that the client continues from the oldest retained record.
func TestCatchUpSkipsExpiredRecords(t *testing.T) {
	const first, head = 700, 1000
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{
			onJoin: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Head: head, HeadEpoch: 1, Epoch: 1}}
			},
			first: first,
			history: func(_ *fakeShardConn, q comms.History) (page []comms.Record) {
				for seq := max(q.From, first); seq <= head && len(page) < q.Limit; seq++ {
					page = append(page, comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Time: 1, Content: fmt.Sprint("message ", seq)})
				}
				return page
			},
		}.dial(r)
		ada := dialRelayed(t, r, "ada")
		defer ada.nc.Close()
		ada.send(`{"_ct":"join_room","r":"go","after":{"seq":5,"epoch":1}}`)
		ada.expect(`"_et":"user_joined_room"`)
		ada.expect(fmt.Sprintf(`{"_et":"history_cut","r":"go","at":%d}`, first-1))
		for seq := first; seq <= head; seq++ {
			ada.expect(fmt.Sprintf(`"c":"message %d"`, seq))
		}
	})
}

package router

import (
	"fmt"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
)

// TestManyAreFarBehind checks that every client receives the messages that it missed, and that the shard is asked for
// each page about once per client.
func TestManyAreFarBehind(t *testing.T) {
	const people, missed = 8, 2000
	const cachePageSize = 256 // records per request of the relay
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		asked := 0
		r.opts.Dial = owner{
			joined: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Head: people * missed, HeadEpoch: 1, Epoch: 1}}
			},
			history: func(_ *ownerConn, q comms.History) (page []comms.Record) {
				asked++
				for seq := q.From; seq < q.From+uint64(q.Limit) && seq <= people*missed; seq++ {
					page = append(page, comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Time: 1, Content: fmt.Sprint("message ", seq)})
				}
				return page
			},
		}.dial(r)
		var all []*rawConn
		for i := range people {
			c := welcomed(t, r, fmt.Sprint("ada-", i))
			defer c.nc.Close()
			c.say(fmt.Sprintf(`{"_ct":"join_room","r":"go","after":{"seq":%d,"epoch":1}}`, i*missed))
			all = append(all, c)
		}
		synctest.Wait() // no client has read anything yet
		ended := make(chan bool)
		for i, c := range all {
			go func() {
				defer func() { ended <- true }()
				for seq := i*missed + 1; seq <= people*missed; seq++ {
					c.hear(fmt.Sprintf(`"c":"message %d"`, seq))
				}
			}()
		}
		for range all {
			<-ended
		}
		pages := people * (people + 1) / 2 * missed / cachePageSize
		if asked > 2*pages {
			t.Errorf("the owner was asked %d times for %d pages", asked, pages)
		}
	})
}

// TestWhatSomebodyLacksIsRemovedMeanwhile checks that the client continues from the oldest retained record.
func TestWhatSomebodyLacksIsRemovedMeanwhile(t *testing.T) {
	const first, head = 700, 1000
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		defer stop()
		r.opts.Dial = owner{
			joined: func(room string) []comms.Event {
				return []comms.Event{comms.UserJoinedRoom{Room: room, Head: head, HeadEpoch: 1, Epoch: 1}}
			},
			first: first,
			history: func(_ *ownerConn, q comms.History) (page []comms.Record) {
				for seq := max(q.From, first); seq <= head && len(page) < q.Limit; seq++ {
					page = append(page, comms.Record{Kind: comms.KindMessage, Seq: seq, Epoch: 1, User: "bob", ID: fmt.Sprint(seq), Time: 1, Content: fmt.Sprint("message ", seq)})
				}
				return page
			},
		}.dial(r)
		ada := welcomed(t, r, "ada")
		defer ada.nc.Close()
		ada.say(`{"_ct":"join_room","r":"go","after":{"seq":5,"epoch":1}}`)
		ada.hear(`"_et":"user_joined_room"`)
		ada.hear(fmt.Sprintf(`{"_et":"history_cut","r":"go","at":%d}`, first-1))
		for seq := first; seq <= head; seq++ {
			ada.hear(fmt.Sprintf(`"c":"message %d"`, seq))
		}
	})
}

package plain

import (
	"errors"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

var noon = time.Date(2026, 11, 23, 14, 2, 0, 0, time.Local)

func said(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: noon.Add(time.Duration(seq) * 20 * time.Second).UnixMilli(), Content: text}}
}

// ignoring returns the fact that ignores a user.
func ignoring(user string) []comms.Fact {
	return []comms.Fact{{Key: comms.FactIgnored + user, Value: "yes"}}
}

// foreign returns the events of a session with two routers: one belongs to another cluster, and the other is down.
func foreign() []client.Event {
	other, dead := client.RouterLink{Addr: "r:1", Err: client.ErrAnotherCluster}, client.RouterLink{Addr: "r:2", Err: errors.New("refused")}
	return []client.Event{client.RouterLink{Addr: "r:1", Up: true}, dead, dead, other, other, dead, other, dead, client.RouterLink{Addr: "r:2", Up: true}, other}
}

const board = "board~k3f9q2x7"

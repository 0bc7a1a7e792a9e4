package state

import (
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func stateInRoom(room string) State {
	s := State{Page: PageChat, User: "ada", Now: noon, Login: Login{Router: client.RouterLink{Up: true}}}
	return s.Open(room).Apply(client.Joined{Room: room, Users: []string{"ada", "bob"}, Count: 2})
}

func textMessage(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(user, seq), Content: text}}
}

func pageOf(room string, head uint64, seqs ...uint64) comms.HistoryPage {
	p := comms.HistoryPage{Room: room, Head: head}
	for _, seq := range seqs {
		p.Records = append(p.Records, textMessage(room, "bob", "old", seq).Record)
	}
	return p
}

package command

import (
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const board = "board~k3f9q2x7"

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func stateInRoom(room string) state.State {
	s := state.State{Page: state.PageChat, User: "ada", Now: noon, Login: state.Login{Router: client.RouterLink{Up: true}}}
	return s.Open(room).Apply(client.Joined{Room: room, Users: []string{"ada", "bob"}, Count: 2})
}

func textMessage(room, user, text string, seq uint64) client.Message {
	return client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(user, seq), Content: text}}
}

// changeRecord returns the record with which user edits or deletes messages.
func changeRecord(user string, fact comms.Fact, seq uint64) client.Message {
	m := textMessage("go", user, "changed something", seq)
	m.Fields = fact.Fields()
	return m
}

// reactionRecord returns the record of a reaction.
func reactionRecord(user string, to comms.Reaction, seq uint64) client.Message {
	m := textMessage("go", user, "reacted", seq)
	m.Fields, m.Own = to.Fact().Fields(), true
	return m
}

// replyMessage returns a message that replies to another.
func replyMessage(user, text string, seq uint64, to comms.Answer) client.Message {
	m := textMessage("go", user, to.Content(text), seq)
	m.Fields = to.Fields()
	return m
}

// texts returns the text of each message in the active room, followed by its change marker.
func texts(s state.State) (all []string) {
	for _, l := range s.Current().Lines {
		if l.IsMessage() || l.Fields.Change() != "" {
			all = append(all, l.Content+l.Fields.Change())
		}
	}
	return all
}

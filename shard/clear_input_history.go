package shard

import (
	"context"
	"encoding/json"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Gateways up to 0.12.0 have saved the lines that a user sent in the client state, where they outlive the deletion of
// their messages. The retention scan removes them, because the user may never log in again to replace that state.

// hasInputHistory reports whether clearInputHistory would change a room.
func hasInputHistory(info roomlog.RoomInfo) bool {
	text := comms.ParseVisit(info.Facts[comms.FactVisit]).Text
	return text != "" && !info.IsClosed() && withoutInputHistory(text) != text
}

func (p *partition) clearInputHistory(ctx context.Context, name string) error {
	_, err := p.storeInRoom(ctx, name, func(r *openRoom, outcome chan<- room.Outcome) {
		r.RewriteClientState(withoutInputHistory, outcome)
	})
	return err
}

// withoutInputHistory leaves the state of other clients, which may be any text, as it is.
func withoutInputHistory(text string) string {
	var state map[string]json.RawMessage
	if json.Unmarshal([]byte(text), &state) != nil || state["input_rooms"] == nil {
		return text
	}
	delete(state, "inputs")
	delete(state, "input_rooms")
	delete(state, "input_messages")
	rest, _ := json.Marshal(state) // The values are valid JSON.
	return string(rest)
}

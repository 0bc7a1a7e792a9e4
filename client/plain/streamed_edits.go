package plain

import (
	"cmp"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// streamPause is how long a bot must leave a message unchanged before its last edit is printed.
const streamPause = 3 * time.Second

// holdEdit reports whether m may be a bot's edit, which is printed later unless another one replaces it. Bots stream an
// answer by editing it several times a second, and each edit has the whole text.
func (p *lineClient) holdEdit(m client.Message) bool {
	fact, _ := m.Fields.Fact()
	seqs, _ := fact.Messages()
	if len(seqs) == 0 {
		isPost := !m.Fields.ChangesMessages() // An answer precedes its author's next message.
		p.printEdits(func(held client.Message) bool { return held.Room == m.Room && held.User == m.User && isPost })
		return false
	}
	p.heldEdits = slices.DeleteFunc(p.heldEdits, func(held client.Message) bool {
		edit, _ := held.Fields.Fact()
		edited, _ := edit.Messages()
		return held.Room == m.Room && slices.Contains(seqs, edited[0])
	})
	// Shards mark a bot's message, but not its edits. The message is missing if the user has joined during the stream.
	original, isLoaded := cmp.Or(p.st.Room(m.Room), &state.Room{}).MessageOf(seqs[0])
	mayBeStream := original.Fields.Bot() || !isLoaded && !p.Script
	if fact.Value == "" || !mayBeStream {
		return false
	}
	if original.Fields.Bot() {
		m.Fields = m.Fields.WithBot()
	}
	p.heldEdits = append(p.heldEdits, m)
	p.effects.After(streamPause, func() {
		p.printEdits(func(held client.Message) bool { return held.Room == m.Room && held.Seq == m.Seq })
	})
	return true
}

// printEdits prints the held edits that are due.
func (p *lineClient) printEdits(isDue func(client.Message) bool) {
	p.heldEdits = slices.DeleteFunc(p.heldEdits, func(m client.Message) bool {
		if isDue(m) {
			p.printMessage(m)
		}
		return isDue(m)
	})
}

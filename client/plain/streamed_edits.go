package plain

import (
	"slices"
	"time"

	"positivity-exchange/client"
)

// streamPause is how long a bot must leave a message unchanged before its last edit is printed.
const streamPause = 3 * time.Second

// holdEdit reports whether m is a bot's edit, which is printed later unless another one replaces it. Bots stream an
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
	if fact.Value == "" || !p.isByBot(m, seqs[0]) {
		return false
	}
	m.Fields = m.Fields.WithBot()
	p.heldEdits = append(p.heldEdits, m)
	p.effects.After(streamPause, func() {
		p.printEdits(func(held client.Message) bool { return held.Room == m.Room && held.Seq == m.Seq })
	})
	return true
}

// isByBot reports whether a bot has written the message that an edit changes. Shards do not mark the edit itself.
func (p *lineClient) isByBot(edit client.Message, seq uint64) bool {
	r := p.st.Room(edit.Room)
	if r == nil {
		return false
	}
	original, _ := r.MessageOf(seq)
	return original.Fields.Bot()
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

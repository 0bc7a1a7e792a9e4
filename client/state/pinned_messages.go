package state

import (
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// PinnedPrefix begins the line that /pins prints for a message.
func PinnedPrefix(seq uint64) string { return fmt.Sprintf("pinned #%d ", seq) }

// redactPinned removes a message's text from earlier output of /pins if rec edits or deletes that message.
func (r *Room) redactPinned(rec comms.Record) {
	fact, _ := rec.Fields.Fact()
	seqs, _ := fact.Messages()
	change := "(edited; /pins shows the new text)"
	if fact.Value == "" {
		change = comms.DeletedWords
	}
	for _, seq := range seqs {
		prefix := ItemIndent + PinnedPrefix(seq)
		for i, l := range r.Lines {
			if l.Kind == LineNotice && strings.HasPrefix(l.Content, prefix) {
				r.Lines = slices.Clone(r.Lines) // Earlier states share the lines.
				r.changeLine(i, func(l *Line) { l.Content = prefix + change })
			}
		}
	}
}

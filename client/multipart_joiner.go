package client

import (
	"slices"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

// maxPartial limits the incomplete messages that a Joiner keeps, because their remaining parts may never arrive.
const maxPartial = 16

// Joiner reassembles long messages that were posted in several parts. The zero value is ready to
// use:
//
//	var joiner client.Joiner
//	for event := range session.Events() {
//		if m, ok := event.(client.Message); ok {
//			if m, ok = joiner.Add(m); ok {
//				read(m.Content)
//			}
//		}
//	}
type Joiner struct {
	partial []partialMessage // messages that still lack parts, oldest first
}

// partialMessage is a multipart message whose last part has not arrived.
type partialMessage struct {
	first     Message // the first part received
	messageID string  // ID of the whole message; see comms.Part
	texts     []string
}

// Add processes the next message. An ordinary message is returned unchanged. For a multipart message, ok is false
// until the last part arrives; Add then returns the first part with the text of all parts.
func (j *Joiner) Add(m Message) (whole Message, ok bool) {
	part, isPart := comms.FindPart(m.ID)
	if !isPart {
		return m, true
	}
	at := slices.IndexFunc(j.partial, func(b partialMessage) bool {
		return b.messageID == part.Of && b.first.User == m.User && b.first.Room == m.Room
	})
	if at < 0 {
		j.partial = append(j.partial[max(0, len(j.partial)-maxPartial+1):], partialMessage{first: m, messageID: part.Of})
		at = len(j.partial) - 1
	}
	b := &j.partial[at]
	b.add(m)
	if part.Number < part.Count {
		return Message{}, false
	}
	whole = b.assemble()
	j.partial = slices.Delete(j.partial, at, at+1)
	return whole, true
}

// Unfinished returns the incomplete multipart messages, with the text received so far.
func (j *Joiner) Unfinished() (messages []Message) {
	for _, b := range j.partial {
		messages = append(messages, b.assemble())
	}
	return messages
}

// add adds the next part.
func (b *partialMessage) add(part Message) {
	change := part.Fields.Change()
	if change == comms.ChangeDeleted {
		return
	}
	if change != "" && b.first.Fields.Change() == "" {
		b.first.Fields = b.first.Fields.WithChange(change)
	}
	_, text, _ := part.Answer()
	b.texts = append(b.texts, text)
}

// assemble returns the message with the text of the parts received so far. If all of them are deleted, so is the
// result.
func (b *partialMessage) assemble() Message {
	whole := b.first
	if len(b.texts) == 0 {
		return whole
	}
	whole.Content = parts.Join(b.texts)
	if to, _, answers := b.first.Answer(); answers {
		whole.Content = to.Content(whole.Content)
	}
	return whole
}

package client

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// Parts splits p into the records to post. It returns just p if Content fits into one message, and otherwise parts
// whose IDs are derived from p.ID. px client displays the parts as one message.
func (p Pending) Parts() (records []Pending, err error) {
	if len(p.Content) <= comms.MaxContent || p.Kind == comms.KindTopic || p.Topic {
		return []Pending{p}, nil
	}
	message := comms.Record{Content: p.Content}
	if p.Answers != 0 {
		message.Fields = comms.Answer{Seq: p.Answers}.Fields()
	}
	to, text, answers := message.Answer()
	if err := parts.Check(text); err != nil {
		return nil, asRefusal(err)
	}
	before := ""
	if answers {
		before = to.Content("")
	}
	texts := parts.CutAfter(before, text)
	for i, text := range texts {
		part := p
		part.Content = text
		part.Here = p.Here && i == 0 && comms.MentionsHere(text)
		part.Everyone = p.Everyone && i == 0
		if len(texts) > 1 {
			part.ID = comms.Part{Of: p.ID, Number: i + 1, Count: len(texts)}.ID()
		}
		if i > 0 {
			part.Answers, part.AfterFile = 0, ""
		}
		records = append(records, part)
	}
	return records, nil
}

// PostLong is like PostRecord, but accepts up to parts.MaxText bytes. If the message has to be split, each part has
// its own ID and its own Message or SendFailed event. Use a [Joiner] to reassemble the parts.
func (s *Session) PostLong(p Pending) (ids []string, err error) {
	if p.ID == "" && len(p.Content) > comms.MaxContent {
		s.inspect(func() {
			p.ID = s.ids.Next()
			if r := s.joinedRoom(p.Room); r != nil {
				p.Seen = r.position.last.Seq
			}
		})
	}
	records, err := p.Parts()
	if err != nil {
		return nil, err
	}
	for _, part := range records {
		id, err := s.PostRecord(part)
		if err != nil {
			return ids, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// Rewrite is like Edit, but also handles multipart messages of up to parts.MaxText bytes. The new text must fit into
// the existing parts. Empty text deletes the message.
func (s *Session) Rewrite(ctx context.Context, room string, seq uint64, text string) error {
	return s.rewrite(ctx, room, seq, text, nil)
}

// RewriteSeen is like Rewrite, but never undoes an edit that the user has not seen. seen has the comms.HashText of each
// text that may be replaced. If the message was edited to any other text, the error has comms.CodeEditConflict.
func (s *Session) RewriteSeen(ctx context.Context, room string, seq uint64, text string, seen []string) error {
	return s.rewrite(ctx, room, seq, text, append([]string{comms.HashText(text)}, seen...))
}

// rewrite implements RewriteSeen, or Rewrite if seen is nil.
func (s *Session) rewrite(ctx context.Context, room string, seq uint64, text string, seen []string) error {
	records, err := PartsOf(room, seq, func(q comms.History) (comms.HistoryPage, error) { return s.History(ctx, q) })
	if err != nil {
		return err
	}
	former := textsOf(records)
	if seen != nil && wasEdited(records) && !slices.Contains(seen, comms.HashText(parts.Join(former))) {
		return asRefusal(comms.ErrEditConflict)
	}
	changes, err := rewriteFacts(records, text)
	if err != nil {
		return err
	}
	for _, change := range changes {
		command := comms.SetFact{Room: room, Key: change.Key, Value: change.Value}
		isTarget := func(rec comms.Record) bool { return comms.ChangeOf(rec.Seq, change.Value) == change }
		if seen != nil && change.Value != "" { // Another edit may precede this command, or its retry.
			command.Replaces = comms.HashText(former[slices.IndexFunc(records, isTarget)])
		}
		if err := s.setFactWithRetry(ctx, command); err != nil {
			return err
		}
	}
	return nil
}

// textsOf returns the text of each record, without the reference of a reply.
func textsOf(records []comms.Record) []string {
	texts := make([]string, len(records))
	for i, rec := range records {
		_, texts[i], _ = rec.Answer()
	}
	return texts
}

// wasEdited reports whether a message, given as the result of PartsOf, has another text than it was posted with.
func wasEdited(records []comms.Record) bool {
	part, _ := comms.FindPart(records[0].ID)
	hasLostParts := len(records) < part.Count && records[0].Fields.Change() != comms.ChangeDeleted
	return hasLostParts || slices.ContainsFunc(records, func(rec comms.Record) bool {
		return rec.Fields.Change() == comms.ChangeEdited
	})
}

// setFactWithRetry is like SetFact, but waits and retries when rate limited. Giving up would leave a multipart
// message half edited.
func (s *Session) setFactWithRetry(ctx context.Context, command comms.SetFact) error {
	for {
		err := s.applyFact(ctx, command)
		refused, ok := errors.AsType[*RefusedError](err)
		if !ok || refused.Code != comms.CodeTooMany || refused.Retry == 0 {
			return err
		}
		if ctxtime.Sleep(ctx, refused.Retry) != nil {
			return err
		}
	}
}

// rewriteFacts returns the edits and deletions that replace the text of the message stored in records. Empty text
// deletes the message.
func rewriteFacts(records []comms.Record, text string) (changes []comms.Fact, err error) {
	if len(records) == 1 {
		return []comms.Fact{comms.ChangeOf(records[0].Seq, text)}, nil
	}
	former := textsOf(records)
	var deleted []uint64
	texts, err := parts.Edit(former, text)
	if err != nil {
		return nil, asRefusal(err)
	}
	for i, rec := range records {
		switch change := comms.ChangeOf(rec.Seq, texts[i]); {
		case texts[i] == "":
			deleted = append(deleted, rec.Seq)
		case texts[i] != former[i]:
			if err := comms.CheckFact(change); err != nil {
				return nil, asRefusal(err)
			}
			changes = append(changes, change)
		}
	}
	if len(deleted) > 0 {
		changes = append(changes, comms.DeletionOf(deleted...))
	}
	return changes, nil
}

// partSearchRange is how many records before and after a part are searched for the other parts.
const partSearchRange = 1000

// PartsOf returns the undeleted records of the message that includes record seq: one record, or several for a
// multipart message. It calls history to fetch pages of the room's history.
func PartsOf(room string, seq uint64, history func(comms.History) (comms.HistoryPage, error)) (records []comms.Record, err error) {
	page, err := history(comms.History{Room: room, From: seq, Limit: 1})
	if err != nil || len(page.Records) == 0 || page.Records[0].Seq != seq {
		return []comms.Record{{Seq: seq}}, err // The record does not exist; the shard will reject any change to it.
	}
	one := page.Records[0]
	part, isPart := comms.FindPart(one.ID)
	if !isPart {
		return []comms.Record{one}, nil
	}
	found := map[int]comms.Record{part.Number: one}
	// look fetches the history page q and adds the message's parts in it to found. It reports whether the next page may
	// have more parts. It does nothing once the part numbered last has been found.
	look := func(q comms.History, last int) (goesOn bool) {
		if _, known := found[last]; known || err != nil {
			return false
		}
		page, err = history(q)
		for _, rec := range page.Records {
			if other, ok := comms.FindPart(rec.ID); ok && other.Of == part.Of && rec.User == one.User {
				found[other.Number] = rec
			}
		}
		return len(page.Records) > 0
	}
	for from := seq + 1; from < seq+partSearchRange && look(comms.History{Room: room, From: from, Limit: comms.MaxPage}, part.Count); {
		from = page.Records[len(page.Records)-1].Seq + 1
	}
	for before := seq; before > 1 && before+partSearchRange > seq && look(comms.History{Room: room, Before: before, Limit: comms.MaxPage}, 1); {
		before = page.Records[0].Seq
	}
	for _, rec := range found {
		if rec.Fields.Change() != comms.ChangeDeleted {
			records = append(records, rec)
		}
	}
	if len(records) == 0 {
		return []comms.Record{one}, err
	}
	slices.SortFunc(records, func(a, b comms.Record) int { return partNumber(a) - partNumber(b) })
	return records, err
}

// partNumber returns the record's position within its multipart message.
func partNumber(rec comms.Record) int {
	part, _ := comms.FindPart(rec.ID)
	return part.Number
}

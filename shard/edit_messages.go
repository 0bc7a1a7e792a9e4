package shard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// changeMessages handles an edit, a deletion or a reaction. It reads the affected messages first, to check their
// authors and whether they are already deleted. It starts over if the partition moves in the meantime.
func (req request) changeMessages(c comms.SetFact) {
	a, fact := req.actor, comms.Fact{Key: c.Key, Value: c.Value}
	var teams comms.Teams
	if a.mayMentionTeams(c.Room, c.Value) {
		req.session.flushAndDelegate() // The reads may block, and must not delay commits.
		teams = req.session.server.findTeams(req.session.ctx, c.Value)
	}
	for {
		p, r, _, err := a.enterRoom(c.Room, room.ActSet)
		if err != nil {
			req.replyToChange(err, c.Room)
			return
		}
		since, isOperator := p.beginRead(c.Room), a.Operator
		p.mu.Unlock()
		messages, err := p.readMessages(req.session.ctx, c.Room, fact, isOperator)
		if _, changes := fact.Messages(); err == nil && changes && fact.Value == "" {
			if messages, err = p.withPictureCopies(req.session.ctx, c.Room, messages); err == nil {
				messages, err = p.withCommentsFiles(req.session.ctx, c.Room, messages)
			}
		}
		var former *room.FormerTopic
		if err == nil {
			messages, former, err = p.findFormerTopic(req.session.ctx, r, a.User, messages)
		}
		p.mu.Lock()
		moved := p.ended
		switch {
		case moved:
		case err != nil:
			p.endRead(since)
			req.replyToChange(err, c.Room)
		default:
			req.queueMessageChange(p, r, c, teams, messages, former, since)
		}
		p.mu.Unlock()
		if !moved {
			return
		}
	}
}

// queueMessageChange queues the record of an edit, a deletion or a reaction. The since parameter collects the changes
// that other commands have made to the messages after they were read from the log. teams are those that an edit
// mentions. The caller holds p.mu.
func (req request) queueMessageChange(
	p *partition, r *openRoom, c comms.SetFact, teams comms.Teams, messages []roomlog.Record, former *room.FormerTopic, since *pendingRead,
) {
	fact := comms.Fact{Key: c.Key, Value: c.Value}
	change := &room.Change{FormerTopic: former, Answer: func(err error) {
		if _, changes := fact.Messages(); changes && fact.Value == "" && err == nil {
			p.server.deleteFiles(messages)
		}
		req.replyWithHead(err, r)
	}}
	change.Decide = func(record *roomlog.Record) (changes bool, err error) {
		p.endRead(since)
		for i := range messages {
			since.update(&messages[i])
		}
		change.Replaced, err = r.DecideChange(&req.actor.Person, fact, messages, time.Now(), record)
		isEdit := len(change.Replaced) > 0 && fact.Value != ""
		if isEdit && c.Replaces != "" && c.Replaces != comms.HashText(messages[0].Body()) {
			return false, comms.ErrEditConflict
		}
		if isEdit && len(teams.Small) > 0 {
			room.AddEditedTeams(record, &messages[0], &change.Replaced[0], teams)
		}
		return len(change.Replaced) > 0, err
	}
	req.proposeFact(p, r, change)
}

// readMessages reads the messages that an edit, a deletion or a reaction affects. Its errors can be sent to the client.
// To clean up after a user, an operator may also delete the record of a reaction, and a topic whose record has expired.
func (p *partition) readMessages(ctx context.Context, name string, fact comms.Fact, isOperator bool) (messages []roomlog.Record, err error) {
	if fact.Key == comms.FactMade {
		made, err := p.server.opts.Log.Creation(ctx, p.id, name)
		if err != nil {
			return nil, storageError(err, name)
		}
		return []roomlog.Record{made}, nil
	}
	seqs, _ := fact.Messages()
	to, reacts := fact.Reaction()
	if reacts {
		seqs = []uint64{to.Seq}
	}
	cleansUp := isOperator && !reacts && fact.Value == ""
	for _, seq := range seqs {
		found, err := p.readRecord(ctx, name, seq)
		if err == nil && found == nil && cleansUp {
			found, err = p.readRemovedTopic(ctx, name, seq)
		}
		if err != nil {
			return nil, storageError(err, name)
		}
		if found == nil && len(seqs) > 1 && fact.Value == "" { // The message may have expired since the client saw it.
			continue
		}
		if found == nil {
			return nil, &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("%s has no message %d", room.Label(name), seq)}
		}
		_, isReaction := found.Reaction()
		switch _, isSaid := found.Text(); {
		case isReaction && cleansUp:
		case found.IsDamaged() && (reacts || fact.Value != ""):
			return nil, room.NotAllowed(fmt.Sprintf("message %d is damaged in storage: it can only be deleted", seq))
		case reacts && !found.IsMessage():
			return nil, room.NotAllowed(fmt.Sprintf("#%d is not a user's message, so it cannot have reactions", seq))
		case !isSaid:
			return nil, room.NotAllowed(fmt.Sprintf("#%d is not a message: it cannot be changed", seq))
		case found.Kind == roomlog.KindTopic && fact.Value != "":
			return nil, room.NotAllowed("a topic can be deleted, but not edited; set a new topic instead")
		}
		messages = append(messages, *found)
	}
	if len(messages) == 0 {
		return nil, &comms.Error{Code: comms.CodeBadRange, Message: fmt.Sprintf("none of these messages exist in %s; check the message numbers", room.Label(name))}
	}
	return messages, nil
}

// readRemovedTopic reconstructs the record that set the room's current topic, if that record had the sequence seq and
// retention has removed it. Otherwise it returns nil.
func (p *partition) readRemovedTopic(ctx context.Context, name string, seq uint64) (*roomlog.Record, error) {
	_, info, err := p.server.opts.Log.Head(ctx, p.id, name)
	if topic, removed := info.RemovedTopic(); err == nil && removed && topic.Seq == seq {
		return &topic, nil
	}
	return nil, err
}

// findFormerTopic searches the log for the earlier topic to restore if the messages being deleted include topic
// records. It returns the messages together with other records that repeat the text of a deleted topic, so that those
// are deleted too. Its errors can be sent to the client.
func (p *partition) findFormerTopic(ctx context.Context, r *openRoom, by string, messages []roomlog.Record) ([]roomlog.Record, *room.FormerTopic, error) {
	p.mu.Lock()
	name, former := r.Name(), r.FormerTopic(by, messages)
	p.mu.Unlock()
	if former == nil {
		return messages, nil, nil
	}
	enough := false
	for before := uint64(comms.MaxSeq); !enough && before > 1; {
		page, err := p.server.opts.Log.ReadBack(ctx, p.id, name, before, 1000, 1<<20)
		if err != nil {
			return nil, nil, storageError(err, name)
		}
		if len(page) == 0 { // Retention has removed the older records.
			break
		}
		for i := len(page) - 1; i >= 0 && !enough; i-- {
			enough = former.Examine(&page[i])
		}
		before = page[0].Seq
	}
	if !enough {
		creation, err := p.server.opts.Log.Creation(ctx, p.id, name)
		if err != nil {
			return nil, nil, storageError(err, name)
		}
		former.Examine(&creation)
	}
	copies := former.Copies[:min(len(former.Copies), comms.MaxChanged-len(messages))]
	return slices.SortedFunc(slices.Values(append(messages, copies...)), func(a, b roomlog.Record) int { return cmp.Compare(a.Seq, b.Seq) }), former, nil
}

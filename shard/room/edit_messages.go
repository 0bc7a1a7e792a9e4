package room

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/shard/roomlog"
)

// Rate limits on one user's changes in a room. Owners and operators are exempt.
const (
	MaxChangesAMinute   = 240 // edits and deletions; a bot that streams its answer edits three times a second
	MaxReactionsAMinute = 30
)

// maxWebhookChanges replaces those limits for webhooks. Many alerts can resolve at once, and each edits its
// message.
const maxWebhookChanges = 3000

// changesPerMinute counts each user's message changes in the current minute.
type changesPerMinute struct {
	minute int64 // minutes since the Unix epoch
	byUser map[string]int
}

// describeChange returns the readable text of a record that edits or deletes messages.
func describeChange(fact comms.Fact, messages []roomlog.Record) string {
	first := &messages[0]
	switch {
	case first.Seq == 0:
		return "deleted the room's original topic"
	case fact.Value != "":
		return fmt.Sprintf("edited #%d", first.Seq)
	case len(messages) == 1:
		return fmt.Sprintf("deleted #%d", first.Seq)
	}
	return fmt.Sprintf("deleted %d messages", len(messages))
}

// count counts one change. It returns an error if the user has exceeded the limit for the current minute.
func (c *changesPerMinute) count(person *Person, limit int, what string, now time.Time) error {
	if minute := now.Unix() / 60; c.minute != minute {
		c.minute, c.byUser = minute, map[string]int{}
	}
	c.byUser[person.User]++
	if person.Webhook {
		limit = maxWebhookChanges
	}
	if c.byUser[person.User] <= limit {
		return nil
	}
	next := now.Truncate(time.Minute).Add(time.Minute)
	message := fmt.Sprintf("you have reached the limit of %d %s per minute; try again in a minute", limit, what)
	return &comms.Error{Code: comms.CodeTooMany, Message: message, Retry: next.Sub(now).Milliseconds() + 1}
}

// ChangedMessage returns the sequence of the message that a record edits or deletes. ok is false unless the record
// changes exactly one message.
func ChangedMessage(r *roomlog.Record) (seq uint64, ok bool) {
	if r.Kind != roomlog.KindSet {
		return 0, false
	}
	fact, _ := r.Fact()
	seqs, _ := fact.Messages()
	if len(seqs) != 1 {
		return 0, false
	}
	return seqs[0], true
}

// WithText returns a copy of the record of an edit, with the edited message's current text filled in. The stored record
// of an edit has no text.
func WithText(change, message *roomlog.Record) roomlog.Record {
	filled := *change
	fact, _ := change.Fact()
	fact.Value, _ = message.Text()
	if fact.Value == "" {
		return filled
	}
	words, fields, _ := comms.SplitContent(change.Content)
	prefix := strings.TrimSuffix(fact.Value, message.Body())
	added := fact.Fields().WithAddedMentions(fields.AddedMentions()).WithTeams(fields.Teams())
	filled.Content = comms.JoinContent(words, added.WithReplyPrefix(prefix))
	return filled
}

// canModerate reports whether a user is an operator or an owner of the room.
func (r *Room) canModerate(person *Person) bool {
	return person.Operator || r.facts.roleOf(person) == comms.RoleOwner
}

// DecideChange validates an edit, a deletion or a reaction, and fills in its record. The record never contains the
// new text, which is stored only in the message. DecideChange returns the new versions of the messages, or none if
// nothing changes.
func (r *Room) DecideChange(person *Person, fact comms.Fact, messages []roomlog.Record, now time.Time, record *roomlog.Record) (replaced []roomlog.Record, err error) {
	if to, reacts := fact.Reaction(); reacts {
		return r.decideReaction(person, to, &messages[0], now, record)
	}
	action := ActSet
	if fact.Value != "" { // Otherwise a user who may not post could do so by editing old messages.
		action = actMessage
	}
	if err := r.facts.Allowed(person, action); err != nil {
		return nil, err
	}
	isModerator := r.canModerate(person)
	named, _ := fact.Messages()
	var seqs []uint64
	deletedReplies := map[uint64]uint64{}
	for _, m := range messages {
		isCopy := m.Seq > 0 && !slices.Contains(named, m.Seq) && !m.HasFile() // a copy of a deleted topic; see FormerTopic
		if err := r.facts.allowedToChange(person, &m, isCopy || isModerator && fact.Value == ""); err != nil {
			return nil, err
		}
		if m.HasFile() && fact.Value != "" {
			return nil, NotAllowed("a message with a file cannot be edited; delete it, or add a comment in a reply")
		}
		changed := m.WithText(fact.Value)
		before, _ := m.Text()
		switch after, _ := changed.Text(); {
		case before == after: // Skipping an unchanged message makes the command idempotent.
		case m.IsDeleted():
			return nil, NotAllowed(fmt.Sprintf("message %d is deleted: it cannot be edited", m.Seq))
		case fact.Value != "" && movesVotes(&m, &changed):
			return nil, NotAllowed("a poll's answers must keep their text, and new ones need an unused emoji number; post a new poll")
		default:
			if replaced = append(replaced, changed); m.Seq > 0 {
				seqs = append(seqs, m.Seq)
			}
			if target := m.Target(); target != 0 && fact.Value == "" {
				deletedReplies[m.Seq] = target
			}
		}
	}
	if len(replaced) == 0 {
		return nil, nil
	}
	if !isModerator {
		if err := r.edits.count(person, MaxChangesAMinute, "changes", now); err != nil {
			return nil, err
		}
	}
	deletion := comms.DeletionOf(seqs...)
	if len(seqs) == 0 {
		deletion.Key = comms.FactMade
	}
	fields := deletion.Fields().WithDeletedReplies(deletedReplies)
	if fact.Value != "" {
		fields = fields.WithAddedMentions(r.addedMentions(person, &messages[0], &replaced[0]))
	} else {
		fields = fields.WithFiles(filesAmong(seqs, messages))
	}
	record.Content = comms.JoinContent(describeChange(fact, replaced), fields)
	return replaced, nil
}

// DeleteNewest is like SetForOwner, but queues the room's own deletion of a message. It stores nothing if any record
// follows the message by then.
func (r *Room) DeleteNewest(message roomlog.Record, outcome chan<- Outcome) {
	deletion, messages := comms.DeletionOf(message.Seq), []roomlog.Record{message}
	q := r.systemRecord(nil, func() string {
		if r.sequencer.upcoming() != message.Seq+1 {
			return ""
		}
		fields := deletion.Fields().WithFiles(filesAmong([]uint64{message.Seq}, messages))
		return comms.JoinContent(describeChange(deletion, messages), fields)
	})
	q.change.Replaced = []roomlog.Record{message.WithText("")}
	r.queueForOwner(q, outcome)
}

// addedMentions returns the users whom an edit newly mentions. It omits other words that follow an @, because the
// edit's record remains when the message is deleted.
func (r *Room) addedMentions(editor *Person, before, after *roomlog.Record) []string {
	return atname.Added(before.Body(), after.Body(), func(user string) bool {
		return r.IsPresent(user) || (editor.Standing != nil && editor.Standing.Since(user) != 0)
	})
}

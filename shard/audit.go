package shard

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// The audit log is part of accounts.Room, and request.changeAccount writes all its entries. An account change and its
// audit entry are one record. An action in any other room is stored in another partition, so it needs two notes: one
// before the action, without which the action is rejected, and one with the outcome. If the second is lost, the log
// shows the action with an unknown outcome; see query.ReadAudit.

// audit tracks one SetFact command until its outcome is known.
type audit struct {
	actor    *actor
	command  comms.SetFact
	id       string // links the two notes
	required bool   // the outcome must be recorded
	changed  bool   // the command has produced a record
}

// beginAudit returns the audit of a command, or nil if the command can never need one. If the command is audited, the
// first note is stored on return.
func (a *actor) beginAudit(c comms.SetFact) (*audit, error) {
	s := a.session.server
	mayModerate := !comms.IsPrivate(c.Room) && !a.Webhook && !isEditOrReaction(c)
	if s.opts.ChangeAccount == nil || c.Live || !a.Operator && c.Key != comms.FactClosed && !mayModerate {
		return nil, nil
	}
	p, r, _, err := a.enterRoom(c.Room, room.ActSet) // A command that is redirected must leave no note here.
	if err != nil {
		return nil, err
	}
	tracker := &audit{actor: a, command: c}
	tracker.required = r.Facts().IsAudited(&a.Person, c.Key)
	p.mu.Unlock()
	if tracker.required && s.deletions.continues(tracker.series(), tracker.expectsMore(), time.Now()) {
		return nil, nil
	}
	if tracker.required {
		if err := tracker.record(a.session.ctx, roomlog.OutcomePending); err != nil {
			return nil, err
		}
	}
	return tracker, nil
}

// proposeFact queues the record of a SetFact command, and lets its audit see the decision. The caller holds p.mu.
func (req request) proposeFact(p *partition, r *openRoom, c *room.Change) {
	if a, decide := req.audit, c.Decide; a != nil {
		c.Decide = func(record *roomlog.Record) (changes bool, err error) {
			// The user may have become an owner while the command was queued.
			a.required = a.required || r.Facts().IsAudited(&a.actor.Person, a.command.Key)
			a.changed, err = decide(record)
			return a.changed, err
		}
	}
	p.propose(req.actor, r, roomlog.KindSet, c)
}

// finish records the outcome of a command that has ended with err. It does so even if the client has disconnected.
func (a *audit) finish(err error) {
	s, outcome := a.actor.session.server, roomlog.OutcomeNone
	switch {
	case err == nil && a.changed:
		outcome = roomlog.OutcomeDone
	case err != nil && comms.AsError(err).Code == comms.CodeUnknownFate:
		return
	}
	if err := a.record(s.ctx, outcome); err != nil {
		s.logger.Warn("cannot record an outcome in the audit log", "user", a.actor.User, "action", describeAction(a.command), "outcome", outcome, "err", err)
	} else if outcome == roomlog.OutcomeDone && a.expectsMore() {
		s.deletions.begin(a.series(), time.Now())
	}
}

// record stores one note in the audit log.
func (a *audit) record(ctx context.Context, outcome roomlog.Outcome) error {
	if a.id == "" {
		a.id = base64.RawURLEncoding.EncodeToString([]byte(rand.Text()[:12])) // ChangeName.Code must be base64.
	}
	s, did := a.actor.session.server, outcome.Label(describeAction(a.command))
	err := s.opts.ChangeAccount(ctx, comms.ChangeName{
		User: a.actor.User, Do: comms.NoteAct, Device: a.actor.session.device, Did: did, Why: a.command.Why, Code: a.id, Value: string(outcome),
	})
	if err != nil && comms.AsError(err).Code == comms.CodeBadField {
		s.logger.Warn("cannot write to the audit log, because an older shard owns it: upgrade all shards", "action", did)
		return nil
	}
	return err
}

// series identifies the commands that may share one audit entry.
func (a *audit) series() string {
	return strings.Join([]string{a.actor.User, a.actor.session.device, a.command.Room, describeAction(a.command), a.command.Why}, "\n")
}

// expectsMore reports whether the command may be one of many in a bulk deletion: it names as many messages as one
// command can, or it concerns a reaction.
func (a *audit) expectsMore() bool {
	fact := comms.Fact{Key: a.command.Key}
	seqs, _ := fact.Messages()
	_, reacts := fact.Reaction()
	return len(seqs) == comms.MaxChanged || reacts
}

// bulkDeletions tracks the bulk deletions that began within the last minute. Each has one audit entry.
type bulkDeletions struct {
	mu sync.Mutex
	at map[string]time.Time // start times, by audit.series
}

// continues reports whether a command belongs to a deletion that has begun. Unless more is true, the deletion ends.
func (d *bulkDeletions) continues(series string, more bool, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.at, func(_ string, at time.Time) bool { return now.Sub(at) > time.Minute })
	_, begun := d.at[series]
	if !more {
		delete(d.at, series)
	}
	return begun
}

// begin records the start of a bulk deletion.
func (d *bulkDeletions) begin(series string, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.at == nil {
		d.at = map[string]time.Time{}
	}
	d.at[series] = now
}

// describeRoom names a room for the audit log. It hides the names of private rooms, because readers of the audit log
// must not learn who talks to whom.
func describeRoom(room string) string {
	if comms.IsPrivate(room) {
		return " in a private room"
	}
	return " in #" + room
}

// describeAction returns the audit log's description of a command; see comms.Act.
func describeAction(c comms.SetFact) string {
	where := describeRoom(c.Room)
	if _, reacts := (comms.Fact{Key: c.Key}).Reaction(); reacts {
		return "changed reactions" + where
	}
	if strings.HasPrefix(c.Key, comms.FactMessage) {
		return "deleted messages" + where
	}
	if user, isRole := strings.CutPrefix(c.Key, comms.FactRole); isRole {
		return describeRole(user, c.Value) + where
	}
	if user, isEnd := strings.CutPrefix(c.Key, comms.FactUntil); isEnd {
		after, _ := strconv.ParseInt(strings.TrimPrefix(c.Value, "+"), 10, 64) // validated by comms.CheckFact
		return "limited the ban or silence of " + user + " to " + comms.InWords(time.Duration(after)*time.Millisecond) + where
	}
	if strings.HasPrefix(c.Key, comms.FactInvited) { // The rest of the key is a private room's name.
		return "took an invitation back"
	}
	switch c.Key {
	case comms.FactClosed:
		return "closed the room for ever" + where
	case comms.FactGuests:
		return "let " + describePosters(c.Value) + " speak" + where
	case comms.FactSlow:
		return "changed the pause between messages" + where
	case comms.FactTopics:
		return "changed who describes the room" + where
	case comms.FactPage:
		return "changed whether the web has the room" + where
	case comms.FactKeeps:
		return "changed for how long the room keeps what is said" + where
	}
	return "changed " + c.Key + where
}

// describeRole returns the audit log's description of a role change.
func describeRole(user, role string) string {
	switch role {
	case comms.RoleBanned, comms.RoleMuted:
		return role + " " + user
	case comms.LiftBan:
		return "unbanned " + user
	case comms.LiftMute:
		return "unmuted " + user
	case comms.RoleMember:
		return "made " + user + " a member"
	case comms.RoleOwner:
		return "made " + user + " an owner"
	}
	return "took the role or the ban from " + user
}

// describePosters describes who may post under a value of comms.FactGuests.
func describePosters(value string) string {
	switch value {
	case comms.SpeakAll:
		return "everybody"
	case comms.SpeakNames:
		return "no guests"
	case comms.SpeakMembers:
		return "members alone"
	}
	return "no new names"
}

// listAuditEntries responds with a page of the audit log. It requires the cluster secret or the operator role.
func (req request) listAuditEntries(c comms.ListActs) {
	s, a := req.session.server, req.actor
	if !a.Operator && !s.opts.Accounts.IsOperator(a.User, a.Key) {
		req.reply(*accounts.ErrNotOperator)
		return
	}
	acts, err := query.ReadAudit(req.session.ctx, s.opts.Log, membership.Partition(accounts.Room), c.Before, c.Limit)
	if err != nil {
		req.reject(storageError(err, ""), "")
		return
	}
	req.reply(comms.ActList{Acts: acts})
}

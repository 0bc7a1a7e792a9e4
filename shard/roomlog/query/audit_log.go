package query

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// RedactAccountEntries finds up to limit records of accounts.Room that still contain an account entry of the deleted
// user name, and returns copies without that entry, to be stored in their place.
func RedactAccountEntries(ctx context.Context, log roomlog.Log, partition int, name string, limit int) (redacted []roomlog.Record, err error) {
	for r, err := range roomlog.EachRecord(ctx, log, partition, accounts.Room, 1) {
		if err != nil || len(redacted) == limit {
			return redacted, err
		}
		if entry, ok := r.Name(); ok && entry.Key == name && !accounts.IsTombstone(entry) {
			redacted = append(redacted, r.WithoutEntry())
		}
	}
	return redacted, nil
}

// ReadAudit returns the newest audit entries with a sequence below before, oldest first; before 0 means no bound.
// partition must be that of accounts.Room. An action in a room appears once if it was done or its outcome is unknown.
func ReadAudit(ctx context.Context, log roomlog.Log, partition int, before uint64, limit int) (acts []comms.Act, err error) {
	if before == 0 {
		before = comms.MaxSeq
	}
	notes, err := newAuditFilter(ctx, log, partition, before)
	if err != nil {
		return nil, err
	}
	for r, err := range roomlog.EachRecordBackward(ctx, log, partition, accounts.Room, before) {
		if errors.Is(err, roomlog.ErrNoRoom) {
			break
		}
		if err != nil {
			return nil, err
		}
		if act, ok := r.AuditEntry(); ok && notes.shouldList(r) {
			acts = append(acts, act)
		}
		if len(acts) == limit {
			break
		}
	}
	slices.Reverse(acts)
	return acts, nil
}

// auditOutcomeWindow is the longest time, in milliseconds, between the audit record that announces an action and the one with
// its outcome. It is generous, because the two may be dated by different shards.
const auditOutcomeWindow = 10 * 60 * 1000

// auditFilter selects the newest audit record (note) of each action while accounts.Room is read backwards.
type auditFilter map[string]bool // IDs of the actions that have a newer audit record

// newAuditFilter returns the filter for the page of the audit log whose sequences are below before. The outcome of an
// action on that page may be in a later record, so newAuditFilter first reads the records that follow the page.
func newAuditFilter(ctx context.Context, log roomlog.Log, partition int, before uint64) (auditFilter, error) {
	f := auditFilter{}
	if before >= comms.MaxSeq {
		return f, nil
	}
	var until int64
	for r, err := range roomlog.EachRecord(ctx, log, partition, accounts.Room, before) {
		if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
			return nil, err
		}
		if err != nil || until != 0 && r.Time > until {
			break
		}
		until = cmp.Or(until, r.Time+auditOutcomeWindow)
		f.shouldList(r)
	}
	return f, nil
}

// shouldList reports whether the audit log lists a record. It omits actions that failed or had no effect, and records
// for which a newer record about the same action exists.
func (f auditFilter) shouldList(r *roomlog.Record) bool {
	id, outcome := r.Note()
	superseded := id != "" && f[id]
	f[id] = true
	return !superseded && outcome != roomlog.OutcomeNone
}

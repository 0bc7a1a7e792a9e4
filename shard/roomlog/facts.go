package roomlog

import (
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// SetContent returns the Content of a KindSet record: a text that describes the change to users, and the fact (a
// key-value room setting) that it sets.
func SetContent(words string, fact comms.Fact) string { return comms.JoinContent(words, fact.Fields()) }

// Fact returns the fact that a KindSet record sets. ok is false for other kinds.
func (r *Record) Fact() (fact comms.Fact, ok bool) {
	if r.Kind != KindSet {
		return fact, false
	}
	return r.parseFact()
}

// Name returns the account entry that a KindName record sets, in the form that accounts.Directory expects. ok is
// false for other kinds.
func (r *Record) Name() (fact comms.Fact, ok bool) {
	if r.Kind != KindName {
		return fact, false
	}
	return r.parseFact()
}

// parseFact returns the fact encoded by SetContent.
func (r *Record) parseFact() (fact comms.Fact, ok bool) { return comms.FactIn(r.Content) }

// Lasting reports whether the record's transaction must be synced to disk. Rooms, permissions, accounts and deletions
// must survive a power failure.
func (r *Record) Lasting() bool {
	return r.Kind == KindCreated || r.Kind == KindSet || r.Kind == KindName || r.Kind == KindChanged
}

// ReadNames applies to d the records of accounts.Room that it has not seen yet. partition must be that of
// accounts.Room. A log of VersionFirst has no accounts.
func ReadNames(ctx context.Context, log Log, partition int, d *accounts.Directory) error {
	err := readNames(ctx, log, partition, d)
	if err == nil {
		d.NoteRead()
	}
	return err
}

// readNames implements ReadNames without marking the directory as read.
func readNames(ctx context.Context, log Log, partition int, d *accounts.Directory) error {
	if !d.Given() {
		version, err := log.Version(ctx)
		if err != nil || version < VersionFacts {
			return err
		}
		d.Give()
	}
	for {
		known := d.UpTo()
		// Read the newest known record again. If it is missing or different, the log has lost its tail.
		page, err := log.Read(ctx, partition, accounts.Room, known.Seq, 1000, 1<<20)
		if err != nil && !errors.Is(err, ErrNoRoom) {
			return err
		}
		switch lost := known.Seq > 0 && (len(page) == 0 || page[0].Seq != known.Seq || page[0].Epoch != known.Epoch); {
		case lost: // rebuild separately, so that no account looks unregistered meanwhile
			rebuilt := accounts.New()
			err := readNames(ctx, log, partition, rebuilt)
			if err == nil {
				d.Replace(rebuilt)
			}
			return err
		case known.Seq > 0:
			page = page[1:]
		}
		if len(page) == 0 {
			return nil
		}
		for i := range page {
			fact, ok := page[i].Name()
			d.Apply(comms.Position{Seq: page[i].Seq, Epoch: page[i].Epoch}, fact, ok)
		}
	}
}

// WithFact applies set to a room's facts and returns the result. facts may be nil, and may be modified.
func WithFact(facts map[string]string, set comms.Fact) map[string]string {
	for _, key := range ResetBy(set) {
		delete(facts, key)
	}
	if set.Value == "" {
		delete(facts, set.Key)
		return facts
	}
	if facts == nil {
		facts = map[string]string{}
	}
	facts[set.Key] = set.Value
	return facts
}

package roomlog

import (
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// SetContent returns the Content of a KindSet record: words that tell people what happened,
// and the fact that it sets.
func SetContent(words string, fact comms.Fact) string { return comms.JoinContent(words, fact.Fields()) }

// Fact returns the fact that a KindSet record sets. It is not ok for records of other kinds.
func (r *Record) Fact() (fact comms.Fact, ok bool) {
	if r.Kind != KindSet {
		return fact, false
	}
	return r.content()
}

// Name returns the entry of a name that a KindName record sets, as accounts.Directory takes it.
// It is not ok for records of other kinds.
func (r *Record) Name() (fact comms.Fact, ok bool) {
	if r.Kind != KindName {
		return fact, false
	}
	return r.content()
}

// content returns what SetContent has put into the record.
func (r *Record) content() (fact comms.Fact, ok bool) { return comms.FactIn(r.Content) }

// Lasting reports whether the record must be synced to disk with its transaction: rooms,
// rights, names and deletions outlast a power cut.
func (r *Record) Lasting() bool {
	return r.Kind == KindCreated || r.Kind == KindSet || r.Kind == KindName || r.Kind == KindChanged
}

// ReadNames takes into account what the log has of accounts.Room, which lies in that partition,
// beyond what the directory knows. A log of the first release has none.
func ReadNames(ctx context.Context, log Log, partition int, d *accounts.Directory) error {
	err := readNames(ctx, log, partition, d)
	if err == nil {
		d.NoteRead()
	}
	return err
}

// readNames is ReadNames, but for noting that the names were read.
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
		// The newest known record is read again: if the log has lost its end, it has gone, or
		// another one stands in its place.
		page, err := log.Read(ctx, partition, accounts.Room, known.Seq, 1000, 1<<20)
		if err != nil && !errors.Is(err, ErrNoRoom) {
			return err
		}
		switch lost := known.Seq > 0 && (len(page) == 0 || page[0].Seq != known.Seq || page[0].Epoch != known.Epoch); {
		case lost: // nobody may take a name meanwhile
			anew := accounts.New()
			err := readNames(ctx, log, partition, anew)
			if err == nil {
				d.Replace(anew)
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

// WithFact returns facts after a record of their room has set one. facts may be nil, and may
// be changed.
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

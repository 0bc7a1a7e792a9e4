package room

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// FormerTopic finds the topic to restore when topics are deleted. The caller passes the room's records to Examine,
// newest first and ending with the creation record, until Examine returns true.
//
// The newest topic by another author is restored, as a copy authored by comms.NoticeUser. If that topic is deleted
// later, its copies are deleted too.
type FormerTopic struct {
	Copies []roomlog.Record // earlier restorations of the deleted topics, which must be deleted too

	by      string // the user who is deleting
	deleted []roomlog.Record
	needed  bool // the current topic is among those deleted
	found   bool
	text    string
}

// FormerTopic starts the search for the topic to restore. It returns nil if the deleted records include no topic.
func (r *Room) FormerTopic(by string, deleted []roomlog.Record) *FormerTopic {
	f := &FormerTopic{by: by}
	for _, m := range deleted {
		if m.Kind == roomlog.KindTopic || m.Kind == roomlog.KindCreated {
			f.deleted = append(f.deleted, m)
		}
	}
	if f.deleted == nil {
		return nil
	}
	f.needed = f.isAmongDeleted(r.facts.Topic)
	return f
}

// isAmongDeleted reports whether one of the topic records that the user asked to delete has this text.
func (f *FormerTopic) isAmongDeleted(text string) bool {
	return slices.ContainsFunc(f.deleted, func(m roomlog.Record) bool { return m.Content == text })
}

// Examine considers the next older record as the topic to restore, and reports whether the search is complete.
func (f *FormerTopic) Examine(r *roomlog.Record) (enough bool) {
	isTopic := r.Kind == roomlog.KindTopic || r.Kind == roomlog.KindCreated
	isTheirs := func(m roomlog.Record) bool { return m.User == r.User && r.User != f.by }
	switch {
	case !isTopic:
	case f.isAmongDeleted(r.Content):
		isListed := slices.ContainsFunc(f.deleted, func(m roomlog.Record) bool { return m.Seq == r.Seq })
		if r.User == comms.NoticeUser && !isListed {
			f.Copies = append(f.Copies, *r)
		}
	case !f.found && !slices.ContainsFunc(f.deleted, isTheirs):
		f.found, f.text = true, r.Content
	}
	return r.Seq <= f.deleted[0].Seq && (f.found || !f.needed)
}

// restoreRecord returns the record that restores the former topic, or nil if the current topic stays.
func (f *FormerTopic) restoreRecord(r *Room) *queued {
	if f == nil || !f.isAmongDeleted(r.facts.Topic) {
		return nil
	}
	rec := roomlog.Record{Kind: roomlog.KindTopic, User: comms.NoticeUser, ID: comms.NewSessionID(), Content: f.text}
	return &queued{from: &Person{User: comms.NoticeUser, Operator: true}, message: r.trackPending(rec)}
}

package roomlog

import (
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// NameContent returns the Content of a KindName record: that of SetContent, and who has done it as an operator, if
// somebody has. entry is empty if no name has changed. Without a computer, by is somebody with a key of that name.
func NameContent(entry comms.Fact, act comms.Act) string {
	var fields comms.Fields
	if entry.Key != "" {
		fields = entry.Fields()
	}
	return actContent(fields, act)
}

// actContent returns the Content of a KindName record with these fields and those of an audit entry.
func actContent(fields comms.Fields, act comms.Act) string {
	for _, field := range [][2]string{{"by", act.By}, {"device", act.Device}, {"why", act.Why}} {
		if field[1] != "" {
			fields = fields.With(field[0], field[1])
		}
	}
	return comms.JoinContent(act.Did, fields)
}

// Act returns what an operator has done, as a KindName record has it. It is not ok for all other records.
func (r *Record) Act() (act comms.Act, ok bool) {
	words, fields, _ := comms.SplitContent(r.Content)
	act = comms.Act{Seq: r.Seq, Time: r.Time, By: fields.Text("by"), Device: fields.Text("device"), Did: words, Why: fields.Text("why")}
	if act.By == "" && r.User == comms.OperatorUser { // by an earlier version
		act.By = r.User
	}
	return act, (r.Kind == KindName || r.Kind == KindChanged) && act.By != ""
}

// TookOff says that a computer was taken off a name.
func TookOff(device, name string) string { return "took " + device + " off the name " + name }

// WithoutEntry returns a KindName record without the entry that it sets, whose owner was deleted. What an operator has done
// to the name stays.
func (r Record) WithoutEntry() Record {
	act, isAct := r.Act()
	if !isAct {
		return r.WithText("")
	}
	if entry, _ := r.Name(); strings.HasSuffix(act.Did, TookOff("", entry.Key)[len("took "):]) {
		act.Did = TookOff("a computer", entry.Key)
	}
	r.Kind, r.Content = KindChanged, NameContent(comms.Fact{}, act)
	return r
}

// FormerEntries returns records of accounts.Room that have an entry of somebody who is deleted, up to so many, as they are
// without it.
func FormerEntries(ctx context.Context, log Log, partition int, name string, most int) (former []Record, err error) {
	for r, err := range EachRecord(ctx, log, partition, accounts.Room, 1) {
		if err != nil || len(former) == most {
			return former, err
		}
		if entry, ok := r.Name(); ok && entry.Key == name && !accounts.SaysGone(entry) {
			former = append(former, r.WithoutEntry())
		}
	}
	return former, nil
}

// ReadActs returns the newest acts of operators below a sequence of accounts.Room, which lies in that partition, oldest
// first. With before 0 it begins at the end. An action in a room appears once if it was done or its outcome is unknown.
func ReadActs(ctx context.Context, log Log, partition int, before uint64, limit int) (acts []comms.Act, err error) {
	if before == 0 {
		before = comms.MaxSeq
	}
	notes, err := newNoteFilter(ctx, log, partition, before)
	if err != nil {
		return nil, err
	}
	for r, err := range EachBack(ctx, log, partition, accounts.Room, before) {
		if errors.Is(err, ErrNoRoom) {
			break
		}
		if err != nil {
			return nil, err
		}
		if act, ok := r.Act(); ok && notes.shows(r) {
			acts = append(acts, act)
		}
		if len(acts) == limit {
			break
		}
	}
	slices.Reverse(acts)
	return acts, nil
}

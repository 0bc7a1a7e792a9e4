package room

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// TestDeletingTopicRestoresPreviousOne checks that the room falls back to the newest topic that another user set.
func TestDeletingTopicRestoresPreviousOne(t *testing.T) {
	const unchanged = "as it is"
	for name, c := range map[string]struct {
		topics  string // USER:TOPIC records, the creation first; px restores topics, and "-" is a deleted one
		by      string // the user who deletes
		deletes string // sequences to delete; the creation is 0
		want    string // the topic afterwards
		all     string // sequences that end up deleted
	}{
		"a vandal's":                        {"ada:tea bob:pie eve:spam", "ada", "2", "pie", "2"},
		"several of a vandal's":             {"ada:tea eve:spam bob:pie eve:spam eve:ham", "operator", "4", "pie", "4"},
		"all are the vandal's":              {"ada:tea eve:spam eve:ham", "operator", "2", "tea", "2"},
		"the creation is, too":              {"eve:spam eve:ham", "operator", "1", "", "1"},
		"one's own":                         {"ada:tea ada:pie ada:secret", "ada", "2", "pie", "2"},
		"one that is not there any more":    {"ada:tea eve:spam bob:pie", "ada", "1", unchanged, "1"},
		"two vandals', one after the other": {"ada:tea eve:spam eva:- px:spam", "ada", "1", "tea", "1 3"},
		"a copy that has gone since":        {"ada:tea eve:spam eva:- px:spam bob:pie", "ada", "1", unchanged, "1 3"},
		"the same words by somebody else":   {"ada:tea bob:spam eve:spam", "ada", "2", "tea", "2"},
		"an import has made it the first":   {"bob:spam eve:spam", "ada", "1", "", "1"},
		"two at once":                       {"ada:tea eve:spam eva:ham", "ada", "1 2", "tea", "1 2"},
	} {
		var records, deleted []roomlog.Record
		for i, topic := range strings.Fields(c.topics) {
			user, text, _ := strings.Cut(topic, ":")
			rec := roomlog.Record{Kind: roomlog.KindTopic, Seq: uint64(i), User: user, ID: fmt.Sprint(i), Content: text}
			if i == 0 {
				rec.Kind = roomlog.KindCreated
			} else if text == "-" {
				rec = rec.WithText("")
			}
			if records = append(records, rec); slices.Contains(strings.Fields(c.deletes), rec.ID) {
				deleted = append(deleted, rec)
			}
		}
		newest := records[len(records)-1]
		r := Open("go", InitialState{Head: roomlog.Position{Seq: newest.Seq, Epoch: 1}, Info: roomlog.RoomInfo{Description: newest.Content}}, Limits{})
		former := r.FormerTopic(c.by, deleted)
		for _, rec := range slices.Backward(records) {
			if former.Examine(&rec) {
				break
			}
		}
		deleted = append(deleted, former.Copies...)
		var effects Effects
		change := &Change{FormerTopic: former}
		change.Decide = func(rec *roomlog.Record) (_ bool, err error) {
			change.Replaced, err = r.DecideChange(&Person{User: c.by, Operator: true}, comms.DeletionOf(newest.Seq), deleted, epoch, rec)
			return true, err
		}
		r.Propose(&effects, &Person{User: c.by}, roomlog.KindSet, "d", change)
		batch := r.BeginBatch(&effects, nil, 10, 1, 0)
		r.EndBatch(&effects, batch, nil, nil)
		got := r.Facts().Topic
		if len(batch) == 1+len(deleted) {
			got = unchanged
		}
		var all []string
		for _, m := range change.Replaced {
			all = append(all, m.ID)
		}
		if got != c.want || strings.Join(all, " ") != c.all {
			t.Errorf("%s: the description is %q, want %q; deleted %s, want %s", name, got, c.want, all, c.all)
		}
	}
}

// TestWhoMayDeleteTopics checks that authenticated authors, owners and operators may delete a topic. A topic that px
// has restored belongs to no user.
func TestWhoMayDeleteTopics(t *testing.T) {
	f := Facts{Room: "go", Set: map[string]string{"role.olga": comms.RoleOwner}}
	kept := Facts{Room: "go", Set: map[string]string{"role.olga": comms.RoleOwner, comms.FactTopics: "owners"}}
	by := func(user string, own bool) *roomlog.Record {
		return &roomlog.Record{Kind: roomlog.KindTopic, User: user, Own: own}
	}
	ada, guest := &Person{User: "ada", Key: "A"}, &Person{User: "ada"}
	for _, c := range []struct {
		who        *Person
		of         *roomlog.Record
		everybodys bool
		ok         bool
	}{
		{ada, by("ada", true), false, true}, {ada, by("ada", false), false, false}, {ada, by("bob", true), false, false},
		{ada, by("bob", true), true, true}, {ada, by(comms.NoticeUser, false), false, true},
		{guest, by("ada", true), false, false}, {guest, by("ada", false), false, false}, {guest, by(comms.NoticeUser, false), false, false},
	} {
		if err := f.allowedToChange(c.who, c.of, c.everybodys); (err == nil) != c.ok {
			t.Errorf("%s with the key %q deletes that of %s, own: %t: got %v", c.who.User, c.who.Key, c.of.User, c.of.Own, err)
		}
	}
	if kept.allowedToChange(ada, by(comms.NoticeUser, false), false) == nil {
		t.Error("ada changes a description that is kept for owners")
	}
}

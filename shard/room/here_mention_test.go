package room

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// hereRoom is a room with the owner ada, the member mia, the accounts bob and cat, and the guest gus.
type hereRoom struct {
	*Room
	people map[string]*Person
	now    time.Time
}

func newHereRoom(present int) *hereRoom {
	info := roomlog.RoomInfo{Facts: map[string]string{"role.ada": comms.RoleOwner, "role.mia": comms.RoleMember}}
	r := &hereRoom{Open("go", InitialState{Info: info}, Limits{}), map[string]*Person{}, time.Unix(1e9, 0)}
	names := []string{"ada", "mia", "bob", "cat", "gus"}
	for len(names) < present {
		names = append(names, fmt.Sprint("user-", len(names)))
	}
	for _, name := range names {
		r.people[name] = &Person{User: name, Key: strings.TrimPrefix(name, "gus")}
		r.Enter(new(Effects), r.people[name])
	}
	return r
}

func hereRecord(user, id string) roomlog.Record {
	return roomlog.Record{Room: "go", Kind: roomlog.KindAnswer, User: user, ID: id, Content: comms.JoinContent("@here hi", comms.Fields("").WithHere())}
}

// commit submits records in one batch that ends with err, and returns how many are stored.
func (r *hereRoom) commit(err error, records ...roomlog.Record) int {
	for _, rec := range records {
		r.Submit(new(Effects), r.people[rec.User], rec, Attempt{}, r.now.UnixNano())
	}
	stored, _ := r.EndBatch(new(Effects), r.BeginBatch(new(Effects), nil, 100, 1, r.now.UnixMilli()), nil, err)
	return stored
}

func TestHerePermission(t *testing.T) {
	for _, c := range []struct {
		user            string
		present, stored int
	}{{"gus", 5, 0}, {"bob", 50, 1}, {"bob", 51, 0}, {"mia", 51, 1}, {"ada", 51, 1}} {
		if got := newHereRoom(c.present).commit(nil, hereRecord(c.user, "1")); got != c.stored {
			t.Errorf("%+v: %d stored", c, got)
		}
	}
}

func TestHereLimit(t *testing.T) {
	r := newHereRoom(5)
	want := func(what string, stored int, records ...roomlog.Record) {
		t.Helper()
		if got := r.commit(nil, records...); got != stored {
			t.Errorf("%s: %d stored, want %d", what, got, stored)
		}
	}
	want("an owner does not use up the limit", 1, hereRecord("ada", "1"))
	r.commit(errors.New("disk full"), hereRecord("bob", "1"))
	want("a failed write does not count, but the same batch does", 1, hereRecord("bob", "1"), hereRecord("cat", "1"))
	want("a retry", 0, hereRecord("bob", "1"))
	r.now = r.now.Add(hereInterval - time.Millisecond)
	want("a member shares the limit", 0, hereRecord("mia", "1"))
	want("an owner is exempt", 1, hereRecord("ada", "2"))
	r.now = r.now.Add(time.Millisecond)
	want("after ten minutes", 1, hereRecord("cat", "2"))
	r.now = r.now.AddDate(-1, 0, 0)
	want("after a correction of the clock", 1, hereRecord("bob", "4"))
	want("the limit applies again", 0, hereRecord("cat", "4"))

	stored := hereRecord("bob", "1")
	stored.Seq, stored.Time = 1, r.now.UnixMilli()
	r.Room = Open("go", InitialState{Head: roomlog.Position{Seq: 1}, Tail: []*Message{{Record: stored}}}, Limits{})
	if r.Trim(r.now); r.IsIdle() {
		t.Error("the room may be closed, which would reset the limit")
	}
	r.Enter(new(Effects), r.people["cat"])
	want("after a move", 0, hereRecord("cat", "3"))
}

func everyoneRecord(user, id string) roomlog.Record {
	return joinMessage(hereRecord(user, id), "@channel hi", comms.Fields("").WithEveryone())
}

func TestEveryonePermission(t *testing.T) {
	for _, c := range []struct {
		user            string
		isPrivate       bool
		present, stored int
	}{
		{"gus", true, 5, 0}, {"bob", true, 5, 1}, {"bob", true, 51, 0},
		{"bob", false, 5, 0}, {"mia", false, 51, 1}, {"ada", false, 51, 1},
	} {
		r := newHereRoom(c.present)
		r.people[c.user].Standing = &scenario{closed: c.isPrivate}
		if got := r.commit(nil, everyoneRecord(c.user, "1")); got != c.stored {
			t.Errorf("%+v: %d stored", c, got)
		}
	}
}

func TestHereAndEveryoneShareTheLimit(t *testing.T) {
	for _, records := range [][]roomlog.Record{
		{hereRecord("bob", "1"), everyoneRecord("mia", "1")},
		{everyoneRecord("mia", "1"), hereRecord("bob", "1")},
	} {
		r := newHereRoom(5)
		if first, second := r.commit(nil, records[0]), r.commit(nil, records[1]); first != 1 || second != 0 {
			t.Errorf("starting with %q: %d and %d stored, want 1 and 0", records[0].Content, first, second)
		}
	}
}

package notify

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/searchindex"
)

func TestWhichRoomsCanNotify(t *testing.T) {
	got := parseAccount(map[string]string{
		"read": "go:7 gone:3 ada+cy:2 old~k3f9q2x7:1 @ada:4", "read.2": "zoo:1", "notify.unknown": "always",
		"joined.go": "1:0", "joined.added": "3:0", "joined.gone": "left", "joined.never": "left",
		"room.ada+bob": "yes", "in.board~k3f9q2x7": "bob",
	}).rooms
	want := map[string]membershipKind{
		"go": member, "added": member, "zoo": member, "ada+bob": member, "ada+cy": member, "board~k3f9q2x7": member,
		"gone": formerMember, "old~k3f9q2x7": formerMember,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestFindReturnsRecentUnreadMessages uses a room whose record N has the time N, and mentions ada if N is a multiple of 100.
func TestFindReturnsRecentUnreadMessages(t *testing.T) {
	const last = 1000
	log, id := memlog.NewStore().Open(), membership.Partition("go")
	owner, err := log.Acquire(t.Context(), id, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b"})
	if err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for seq := uint64(1); seq <= last; seq++ {
		rec := roomlog.Record{Room: "go", Seq: seq, Kind: roomlog.KindMessage, User: "bob", ID: fmt.Sprint("m", seq), Time: int64(seq), Content: "hi"}
		if seq%100 == 0 {
			rec.Content = "@ada"
		}
		records = append(records, rec)
	}
	if err := log.Append(t.Context(), id, owner.Epoch, records); err != nil {
		t.Fatal(err)
	}
	index := searchindex.New(log, searchindex.Options{})
	defer index.Close()
	room := Room{Room: searchindex.Room{Partition: index.Partition(id), Name: "go", First: 1, Last: last}}
	if err := room.Build(t.Context()); err != nil { // On a busy machine, Find might otherwise return ErrIndexing.
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		read  string
		after uint64
		since int64
		want  string
	}{
		"after the position": {read: "go:700", want: "[800 900 1000]"},
		"jumped over":        {read: "go:950!150-250", want: "[200 1000]"},
		"after the cursor":   {read: "go:950!150-250", after: 200, want: "[1000]"},
		"recent":             {since: 800, want: "[800 900 1000]"},
		"all are old":        {since: time.Now().UnixMilli(), want: "[]"},
		"lost records":       {read: "go:900", after: 2000, want: "[1000]"},
	} {
		request := comms.FindUnread{User: "ada", Room: "go", After: c.after, Since: c.since}
		request.Settings = parseAccount(map[string]string{"joined.go": "1:0", comms.FactRead: c.read}).settingsFor("go")
		found, err := Find(t.Context(), room, request)
		var seqs []uint64
		for _, item := range found.Items {
			seqs = append(seqs, item.Seq)
		}
		if got := fmt.Sprint(seqs); err != nil || got != c.want || found.To != last {
			t.Errorf("%s: got %s up to %d and %v, want %s", name, got, found.To, err, c.want)
		}
	}
}

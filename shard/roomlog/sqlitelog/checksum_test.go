package sqlitelog

import (
	"errors"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// The checksums are stored, so their computation must never change.
func TestKindColumnIsStable(t *testing.T) {
	r := roomlog.Record{Room: "go", Seq: 7, Kind: roomlog.KindAnswer, Own: true, User: "ada", ID: "i", Time: 1e12, Content: "1000 EUR"}
	if got, want := encodeKind(&r, 3), int64(-7932017951689947386); got != want {
		t.Errorf("got %d, want %d", got, want)
	}
}

func TestChecksumsDetectChangesExceptThoseOfEarlierReleases(t *testing.T) {
	t.Parallel()
	const message, creation = " WHERE key & 0xFF = 1", " WHERE key & 0xFF = 0"
	for _, c := range []struct {
		name, update string
		isErased     bool // the room is closed and erased before the update
		isDamage     bool
	}{
		{"a record without a checksum", "kind = kind & 511, content = 'edited'" + message, false, false},
		{"0.12.0 erases a message", "kind = kind & 256 | 5, content = 'deleted'" + message, false, false},
		{"0.12.0 erases the first topic", "content = ''" + creation, false, false},
		{"an erased room", "time = time", true, false},
		{"an erased message", "content = 'back'" + message, true, true},
		{"an erased room's creator", "user = 'eve'" + creation, true, true},
		{"the first topic", "content = 'other'" + creation, false, true},
		{"the text", "content = '9000 EUR'" + message, false, true},
		{"an emptied text", "content = ''" + message, false, true},
		{"the author", "user = 'eve'" + message, false, true},
		{"the ID", "id = 'j'" + message, false, true},
		{"the time", "time = 6" + message, false, true},
		{"the epoch", "epoch = 9" + message, false, true},
		{"the kind", "kind = kind + 1" + message, false, true},
		{"the authentication", "kind = kind | 256" + message, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, ctx := open(t, t.TempDir()), t.Context()
			own := acquireWithRoom(t, l, 3)
			records := []roomlog.Record{
				{Room: "go", Kind: roomlog.KindCreated, User: "ada", Content: "a topic"},
				{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "ada", ID: "i", Time: 5, Content: "1000 EUR"},
			}
			if c.isErased {
				closing := roomlog.SetContent("closed the room", comms.Fact{Key: comms.FactClosed, Value: "yes"})
				records = append(records, roomlog.Record{Room: "go", Seq: 2, Kind: roomlog.KindSet, Content: closing})
			}
			update := func(db *pool) error {
				_, err := db.Exec("UPDATE records SET " + c.update)
				return err
			}
			if err := errors.Join(l.Append(ctx, 3, own.Epoch, records), l.Erase(ctx, 3, own.Epoch), l.withDB(3, update)); err != nil {
				t.Fatal(err)
			}
			for l.scrubbed.finished.IsZero() {
				l.Inspect(ctx)
			}
			if damage := l.Inspect(ctx).Damage; (len(damage) > 0) != c.isDamage {
				t.Errorf("the daily check has found %v", damage)
			}
		})
	}
}

func TestAlteredBanIsCorrectedBeforeItsPartitionIsServed(t *testing.T) {
	t.Parallel()
	dir, ctx := t.TempDir(), t.Context()
	l := open(t, dir)
	own := acquireWithRoom(t, l, 3)
	ban := comms.Fact{Key: comms.FactRole + "eve", Value: comms.RoleBanned}
	records := []roomlog.Record{
		{Room: "go", Kind: roomlog.KindCreated},
		{Room: "go", Seq: 1, Kind: roomlog.KindSet, User: "ada", ID: "i", Content: roomlog.SetContent("banned eve", ban)},
	}
	alter := func(db *pool) error {
		_, err := db.Exec("UPDATE facts SET value = 'baoned'")
		return err
	}
	if err := errors.Join(l.Append(ctx, 3, own.Epoch, records), l.withDB(3, alter)); err != nil {
		t.Fatal(err)
	}
	for got := ""; got != ban.Value; { // On a busy machine, a pass may time out.
		restarted := open(t, dir)
		next, acquireErr := restarted.Acquire(ctx, 3, own, own)
		_, info, err := restarted.Head(ctx, 3, "go")
		got, own = info.Facts[ban.Key], next
		if isCorrected := got == ban.Value; err != nil || isCorrected != errors.Is(acquireErr, roomlog.ErrConflict) {
			t.Fatalf("got the role %q and the errors %v and %v; a correction must end the epoch", got, acquireErr, err)
		}
	}
}

package transfer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// usedFile is a partition's file with each kind of record, of which some are newer than its backup.
type usedFile struct {
	t      *testing.T
	dir    string
	log    *sqlitelog.Log
	epoch  uint64
	rooms  map[string][]roomlog.Record // by sequence
	infos  map[string]roomlog.RoomInfo
	backup map[string]roomlog.RoomCopy
	intact []byte
}

func (u *usedFile) add(room string, kind roomlog.Kind, user, content string, replaced ...roomlog.Record) {
	seq := uint64(len(u.rooms[room]))
	r := roomlog.Record{
		Room: room, Seq: seq, Epoch: u.epoch, Kind: kind, Own: true, User: user,
		ID: fmt.Sprintf("id-%s-%03d.", room, seq), Time: 1e12 + int64(seq), Content: content,
	}
	check(u.t, u.log.Append(u.t.Context(), partitionOf(damagedRoom), u.epoch, append([]roomlog.Record{r}, replaced...)))
	u.rooms[room] = append(u.rooms[room], r)
	for _, changed := range replaced {
		u.rooms[room][changed.Seq] = changed
	}
}

func (u *usedFile) post(room string, count int) {
	for range count {
		u.add(room, roomlog.KindMessage, "bob", fmt.Sprintf("order %d of %s %s", len(u.rooms[room]), room, strings.Repeat("!", 60)))
	}
}

func (u *usedFile) set(room, key, value string) {
	u.add(room, roomlog.KindSet, "ada", roomlog.SetContent("sets", comms.Fact{Key: key, Value: value}))
}

func (u *usedFile) edit(seq uint64, text string) {
	u.add(damagedRoom, roomlog.KindSet, "bob", roomlog.SetContent("changes", comms.DeletionOf(seq)), u.rooms[damagedRoom][seq].WithText(text))
}

func (u *usedFile) react(seq uint64) {
	to := comms.Reaction{Seq: seq, Emoji: "👍"}
	changed, _ := u.rooms[damagedRoom][seq].WithReaction(to, "ada", true, uint64(len(u.rooms[damagedRoom])))
	u.add(damagedRoom, roomlog.KindSet, "ada", roomlog.SetContent("reacts", to.Fact()), changed)
}

func newUsedFile(t *testing.T) *usedFile {
	u := &usedFile{t: t, dir: t.TempDir(), rooms: map[string][]roomlog.Record{}, infos: map[string]roomlog.RoomInfo{}}
	ctx, p := t.Context(), partitionOf(damagedRoom)
	u.open()
	own, err := u.log.Acquire(ctx, p, roomlog.Owner{}, roomlog.Owner{Epoch: 1e12, Name: "s1", Boot: "1"})
	check(t, err)
	u.epoch = own.Epoch
	for _, room := range []string{damagedRoom, "tea", accounts.Room} {
		u.add(room, roomlog.KindCreated, "ada", "the first topic of "+room)
	}
	for _, name := range []string{"ada", "bob", "eve"} {
		u.add(accounts.Room, roomlog.KindName, name, roomlog.NameContent(comms.Fact{Key: name, Value: "claimed"}, comms.Act{}))
	}
	u.set(damagedRoom, "role.ada", "owner")
	u.post(damagedRoom, 70)
	u.add(damagedRoom, roomlog.KindTopic, "ada", "the second topic")
	u.add(damagedRoom, roomlog.KindAnswer, "ada", comms.JoinContent("a reply", comms.Answer{Seq: 2}.Fields()))
	u.add(damagedRoom, roomlog.KindMessage, "ada", strings.Repeat("long ", 1500))
	u.set(damagedRoom, "role.eve", "banned")
	u.edit(10, "edited before")
	u.edit(11, "")
	u.react(12)
	u.post("tea", 20)
	u.set("tea", "role.eve", "banned")
	check(t, u.log.Cut(ctx, p, u.epoch, "tea", 9))

	var export bytes.Buffer
	_, err = Export(ctx, u.log, &export, options)
	check(t, err)
	copies, err := ReadRoomCopies(&export, partitions, []int{p})
	check(t, err)
	u.backup = copies[p]

	u.edit(20, "edited since")
	u.edit(21, "")
	u.react(22)
	u.post(damagedRoom, 30)
	u.set(damagedRoom, "role.mal", "banned")
	u.post("tea", 3)
	for room := range u.rooms {
		_, u.infos[room], err = u.log.Head(ctx, p, room)
		check(t, err)
	}
	check(t, u.log.Close())
	u.intact, err = os.ReadFile(partitionFile(u.dir))
	check(t, err)
	return u
}

func (u *usedFile) open() {
	log, err := sqlitelog.Open(u.dir, sqlitelog.Options{Sync: roomlog.SyncNormal})
	check(u.t, err)
	u.log = log
}

// with runs a subtest on a damaged copy of the file.
func (u *usedFile) with(t *testing.T, name string, damage func(file []byte), test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		file := bytes.Clone(u.intact)
		damage(file)
		check(t, os.WriteFile(partitionFile(u.dir), file, 0o600))
		u.t = t
		u.open()
		defer u.log.Close()
		test(t)
	})
}

// readable returns the names of the records that a reader gets, and fails if one of them is altered.
func (u *usedFile) readable() map[string]bool {
	u.t.Helper()
	found := map[string]bool{}
	for room, stored := range u.rooms {
		ctx, p := u.t.Context(), partitionOf(damagedRoom)
		forward, backward := roomlog.EachRecord(ctx, u.log, p, room, 1), roomlog.EachRecordBackward(ctx, u.log, p, room, comms.MaxSeq)
		for _, records := range []iter.Seq2[*roomlog.Record, error]{forward, backward} {
			for r, err := range records {
				if err != nil || r.IsStandIn() {
					continue
				}
				if r.Seq >= uint64(len(stored)) || *r != stored[r.Seq] {
					u.t.Fatalf("got the altered or outdated record %+v", r)
				}
				found[fmt.Sprint(room, " ", r.Seq)] = true
			}
		}
	}
	return found
}

func (u *usedFile) repair(backup map[string]roomlog.RoomCopy, change ...func(*sqlitelog.RepairOptions)) (lost []string) {
	u.t.Helper()
	damaged, err := u.log.Damaged(u.t.Context())
	check(u.t, err)
	if len(damaged) == 0 {
		return nil
	}
	opts := sqlitelog.RepairOptions{
		Backup: backup, AcceptsLoss: backup == nil, Retention: func(roomlog.RoomInfo) time.Duration { return 0 },
		IsDeleted: func(string) bool { return false }, IsFormerEntry: func(comms.Fact) bool { return false },
	}
	for _, apply := range change {
		apply(&opts)
	}
	r, err := u.log.PlanRepair(u.t.Context(), damaged[0], opts)
	check(u.t, err)
	check(u.t, r.Apply())
	return r.Lost
}

func (u *usedFile) requireSettings() {
	u.t.Helper()
	for room, want := range u.infos {
		_, got, err := u.log.Head(u.t.Context(), partitionOf(damagedRoom), room)
		if err != nil || got.Description != want.Description || !maps.Equal(got.Facts, want.Facts) {
			u.t.Errorf("got the room %+v, %v; want %+v", got, err, want)
		}
	}
}

// flipIn returns damage that flips a bit at an offset from the ID of a record. The 6 bytes of the time follow the ID,
// and then the content.
func (u *usedFile) flipIn(room string, seq uint64, offset, bit int) func([]byte) {
	id := []byte(u.rooms[room][seq].ID)
	return func(file []byte) {
		for at := 0; bytes.Contains(u.intact[at:], id); at += len(id) { // SQLite may have left copies.
			at += bytes.Index(u.intact[at:], id)
			file[at+offset] ^= 1 << bit
		}
	}
}

func TestFlippedBitCostsOneRecordUntilItIsRepaired(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	u, random := newUsedFile(t), rand.New(rand.NewPCG(3, 4))
	u.open()
	all := u.readable()
	check(t, u.log.Close())
	newest := uint64(len(u.rooms[damagedRoom]) - 1)
	for _, c := range []struct {
		name, room string
		seq        uint64
		lost       string
	}{
		{"creation", damagedRoom, 0, ""},
		{"role", damagedRoom, 1, ""},
		{"message", damagedRoom, 17, ""},
		{"topic", damagedRoom, 72, ""},
		{"reply", damagedRoom, 73, ""},
		{"long message", damagedRoom, 74, ""},
		{"ban", damagedRoom, 75, ""},
		{"edit", damagedRoom, 76, ""},
		{"reaction", damagedRoom, 78, ""},
		{"edited message", damagedRoom, 10, ""},
		{"deleted message", damagedRoom, 11, ""},
		{"oldest retained message", "tea", 9, ""},
		{"account", accounts.Room, 3, ""},
		{"edited since", damagedRoom, 20, "room go: record 20 (changed or deleted since the backup)"},
		{"deleted since", damagedRoom, 21, "room go: record 21 (changed or deleted since the backup)"},
		{"newer message", damagedRoom, 90, "room go: record 90 (the backup has no copy)"},
		{"newest record", damagedRoom, newest, fmt.Sprintf("room go: record %d (the backup has no copy)", newest)},
	} {
		r := u.rooms[c.room][c.seq]
		const beforeID = 6 + 8 + 3 // the epoch, the kind and the author
		for range testlevel.Size(t, 2, 20) {
			offset, bit := random.IntN(beforeID+len(r.ID)+6+min(len(r.Content), 30))-beforeID, random.IntN(8)
			u.with(t, fmt.Sprintf("%s/%d.%d", c.name, offset, bit), u.flipIn(c.room, c.seq, offset, bit), func(t *testing.T) {
				others := maps.Clone(all)
				delete(others, fmt.Sprint(c.room, " ", c.seq))
				if got := u.readable(); !maps.Equal(got, others) {
					t.Errorf("%d records are readable, want %d", len(got), len(others))
				}
				u.requireSettings()
				if _, err := Export(t.Context(), u.log, io.Discard, options); !errors.As(err, new(*IncompleteError)) {
					t.Errorf("the export returned %v", err)
				}
				want := all
				if c.lost != "" {
					want = others
				}
				if lost := strings.Join(u.repair(u.backup), "; "); lost != c.lost || !maps.Equal(u.readable(), want) {
					t.Errorf("the repair has lost %q, want %q", lost, c.lost)
				}
				if givenUp := u.repair(nil); (len(givenUp) == 1) != (c.lost != "") || !maps.Equal(u.readable(), want) {
					t.Errorf("gave up %q, want %q", givenUp, c.lost)
				}
				u.requireSettings()
				_, err := Export(t.Context(), u.log, io.Discard, options)
				check(t, err)
			})
		}
	}
}

// TestNoDamageIsSilentOrSpreadsByRepair zeroes sectors, and flips bits anywhere, including SQLite's own structures.
func TestNoDamageIsSilentOrSpreadsByRepair(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	u, random := newUsedFile(t), rand.New(rand.NewPCG(5, 6))
	u.open()
	all := u.readable()
	check(t, u.log.Close())
	test := func(t *testing.T) {
		before := u.readable()
		lost := u.repair(u.backup)
		after := u.readable()
		for name := range all {
			room, _, _ := strings.Cut(name, " ")
			isNamed := slices.ContainsFunc(lost, func(loss string) bool { return strings.HasPrefix(loss, "room "+room+": ") })
			if !after[name] && (before[name] || !isNamed) {
				t.Fatalf("record %s is lost; it was readable: %t; the repair names %q", name, before[name], lost)
			}
		}
		if len(lost) == 0 {
			u.requireSettings()
		}
		u.repair(nil)
		if !maps.Equal(u.readable(), after) {
			t.Error("accepting the loss has changed which records are readable")
		}
		_, err := Export(t.Context(), u.log, io.Discard, options)
		check(t, err)
		t.Logf("readable: %d before, %d after, of %d; lost: %q", len(before), len(after), len(all), lost)
	}
	const sector, page = 512, 4096
	for _, i := range random.Perm(len(u.intact) / sector)[:testlevel.Size(t, 25, len(u.intact)/sector)] {
		u.with(t, fmt.Sprint("sector ", i), func(file []byte) { clear(file[i*sector:][:sector]) }, test)
	}
	for _, i := range random.Perm(len(u.intact) / page)[:testlevel.Size(t, 3, len(u.intact)/page)] {
		u.with(t, fmt.Sprint("page ", i), func(file []byte) { clear(file[i*page:][:page]) }, test)
	}
	for range testlevel.Size(t, 25, 600) {
		at, bit := random.IntN(len(u.intact)), random.IntN(8)
		for u.intact[at] == 0 || random.IntN(3) > 0 && at%page > 100 { // Prefer the headers of the pages.
			at = random.IntN(len(u.intact))
		}
		u.with(t, fmt.Sprintf("bit %d.%d", at, bit), func(file []byte) { file[at] ^= 1 << bit }, test)
	}
}

func TestRepairRevivesNothing(t *testing.T) {
	t.Parallel()
	u := newUsedFile(t)
	zero := func(seqs ...uint64) func([]byte) {
		return func(file []byte) {
			for _, seq := range seqs {
				r := u.rooms[damagedRoom][seq]
				const beforeID = 6 + 8 + 3
				for at := 0; bytes.Contains(u.intact[at:], []byte(r.ID)); at += len(r.ID) {
					at += bytes.Index(u.intact[at:], []byte(r.ID))
					clear(file[at-beforeID : at+len(r.ID)+6+len(r.Content)])
				}
			}
		}
	}
	otherHistory := func(o *sqlitelog.RepairOptions) {
		records := map[uint64]roomlog.Record{}
		for seq, r := range u.backup[damagedRoom].Records {
			r.Epoch++
			records[seq] = r
		}
		o.Backup = map[string]roomlog.RoomCopy{damagedRoom: {Records: records}}
	}
	expire := func(o *sqlitelog.RepairOptions) {
		o.Retention = func(roomlog.RoomInfo) time.Duration { return time.Hour }
	}
	keep := func(*sqlitelog.RepairOptions) {}
	for _, c := range []struct {
		name   string
		damage func([]byte)
		change func(*sqlitelog.RepairOptions)
		lost   string
	}{
		{"unchanged", zero(17, 18), keep, ""},
		{"changed before the backup", zero(10, 11, 12), keep, ""},
		{"changed since", zero(19, 20, 21, 22), keep, "records 20 to 22 (changed or deleted since"},
		{"its deletion is lost too", zero(21, 80), keep, "record 21 (a later lost record may have"},
		{"another history", zero(17), otherHistory, "record 17 (the backup's copy cannot be verified)"},
		{"expired", zero(17), expire, "record 17 (expired)"},
	} {
		u.with(t, c.name, c.damage, func(t *testing.T) {
			lost := strings.Join(u.repair(u.backup, c.change), "; ")
			if !strings.Contains(lost, c.lost) || c.lost == "" && lost != "" {
				t.Errorf("lost %q, want %q", lost, c.lost)
			}
			u.readable()
		})
	}
	u.with(t, "deleted user", u.flipIn(damagedRoom, 17, 1, 1), func(t *testing.T) {
		u.repair(u.backup, func(o *sqlitelog.RepairOptions) { o.IsDeleted = func(user string) bool { return user == "bob" } })
		page, err := u.log.Read(t.Context(), partitionOf(damagedRoom), damagedRoom, 17, 1, 1)
		if err != nil || !page[0].IsDeleted() {
			t.Errorf("got %+v, %v; want a deleted message", page, err)
		}
	})
}

func TestIntactRecordsPrevailOverAlteredSettings(t *testing.T) {
	t.Parallel()
	u := newUsedFile(t)
	for _, change := range [][2]string{
		{"role.evebanned", "role.ewebanned"}, // also in the truncated room
		{"role.adaowner", "role.adaownes"},
		{"gothe second topic", "gothe second topik"},
	} {
		alter := func(file []byte) { copy(file, bytes.ReplaceAll(file, []byte(change[0]), []byte(change[1]))) }
		u.with(t, change[1], alter, func(t *testing.T) {
			var export bytes.Buffer
			warnings, opts := 0, options
			opts.Note = func(string, ...any) { warnings++ }
			_, err := Export(t.Context(), u.log, &export, opts)
			isAltered := regexp.MustCompile(`ewe|ownes|topik`).Match(export.Bytes())
			if err != nil || warnings == 0 || isAltered {
				t.Errorf("the export returned %v with %d warnings; altered: %t", err, warnings, isAltered)
			}
			testwait.Until(t, "the daily check", func() bool {
				u.log.Inspect(t.Context())
				damaged, err := u.log.Damaged(t.Context())
				return err == nil && len(damaged) == 0
			})
			u.requireSettings()
			if err := u.log.Append(t.Context(), partitionOf(damagedRoom), u.epoch, nil); !errors.Is(err, roomlog.ErrFenced) {
				t.Errorf("the owner keeps the altered room: %v", err)
			}
		})
	}
}

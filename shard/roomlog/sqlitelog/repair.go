package sqlitelog

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog"
)

// A repair builds a new file from what raw_file.go finds in the damaged one, and from a backup. A record that it cannot
// restore remains a damaged row, so that its loss stays visible and another backup can be tried. No node may be running.

// RepairOptions configures PlanRepair. All functions are required.
type RepairOptions struct {
	Backup      map[string]roomlog.RoomCopy // by room name
	AcceptsLoss bool                        // store stand-ins for the records that stay lost

	Retention     func(roomlog.RoomInfo) time.Duration // 0 if the room keeps its messages
	IsDeleted     func(user string) bool
	IsFormerEntry func(entry comms.Fact) bool // the entry of an account that was deleted later
}

// Repair is the planned repair of one partition's file.
type Repair struct {
	Partition      int
	Restored, Lost []string // descriptions for the operator

	log      *Log
	rooms    []*damagedRoom
	nameless []row  // the rows of rooms whose names are lost
	epoch    uint64 // the newest that is known
}

// Damaged reads all files, and returns the partitions that need a repair. It omits those that Lost returns.
func (l *Log) Damaged(ctx context.Context) (damaged []int, err error) {
	files, err := listPartitionFiles(l.partitionsDir())
	if err != nil {
		return nil, err
	}
	for _, partition := range files.partitions {
		err := l.verifyFile(roomlog.Strictly(ctx), partition)
		l.CloseIdle(partition)
		switch {
		case errors.Is(err, roomlog.ErrDamaged), errors.Is(err, roomlog.ErrNoRoom):
			damaged = append(damaged, partition)
		case err != nil && !errors.Is(err, roomlog.ErrFileLost):
			return nil, err
		}
	}
	return damaged, nil
}

func (l *Log) verifyFile(ctx context.Context, partition int) error {
	err := l.withDB(partition, func(db *pool) error {
		if _, err := readOwner(ctx, db); err != nil {
			return markUnscannable(err)
		}
		return checkIntegrity(ctx, db, "1")
	})
	if err != nil {
		return err
	}
	for info, err := range roomlog.EachRoom(ctx, l, partition, "") {
		var replay roomlog.Replay
		var corrections roomlog.Corrections
		for isDone := false; !isDone && err == nil; {
			corrections, isDone, err = l.continueReplay(ctx, partition, info.Name, &replay)
		}
		if err == nil && !corrections.IsEmpty() {
			err = roomlog.ErrDamaged
		}
		if err != nil {
			return err
		}
	}
	return l.FindStrays(ctx, partition)
}

// PlanRepair decides how to repair a partition's file, which it holds in memory. It changes nothing.
func (l *Log) PlanRepair(ctx context.Context, partition int, opts RepairOptions) (*Repair, error) {
	p := l.fileOf(partition)
	if err := p.close(); err != nil { // Reading the file while SQLite has it open would release SQLite's locks.
		return nil, err
	}
	if !p.hasEmptyWAL() {
		return nil, fmt.Errorf("cannot apply %s-wal, which has the file's newest writes: stop every program that uses the file. "+
			"If that does not help, restore the file's first 4096 bytes from a copy, or move the -wal file away to give up those writes", p.path)
	}
	data, err := os.ReadFile(p.path)
	if err != nil {
		return nil, err
	}
	defer l.CloseIdle(partition)
	file, r := readRawFile(data), &Repair{Partition: partition, log: l}
	r.findRooms(file, opts)
	if owner, err := l.Owner(ctx, partition); err == nil && owner.Epoch < 1<<50 {
		r.epoch = max(r.epoch, owner.Epoch)
	}
	hasAllFacts := !file.hasHoles && !file.hasZeroedFacts() || l.withDB(partition, func(db *pool) error { return p.checkFactsReadable(ctx, db) }) == nil
	for _, d := range r.rooms {
		endErr := l.withDB(partition, func(db *pool) error {
			_, err := newestPosition(ctx, db, d.id, d.info.Name)
			return err
		})
		d.findBounds(file, endErr != nil)
		_, hasTopic := file.topics[d.id]
		r.repairRoom(d, hasTopic, hasAllFacts)
	}
	if len(r.nameless) > 0 {
		r.Lost = append(r.Lost, fmt.Sprintf("partition %d: %d records of rooms whose names are unreadable", partition, len(r.nameless)))
	}
	if opts.AcceptsLoss {
		r.nameless = nil
	}
	return r, ctx.Err()
}

// Loses reports whether a record of a room stays lost.
func (r *Repair) Loses(room string) bool {
	return slices.ContainsFunc(r.rooms, func(d *damagedRoom) bool { return d.info.Name == room && len(d.lost) > 0 })
}

// findRooms assigns the file's rows to rooms.
func (r *Repair) findRooms(file *rawFile, opts RepairOptions) {
	rowsOf := map[int64][]row{}
	for _, found := range slices.Concat(file.rows, file.carved) {
		rowsOf[found.roomID()] = append(rowsOf[found.roomID()], found)
	}
	byID, isTaken := map[int64]*damagedRoom{}, map[string]bool{}
	add := func(id int64, name string) {
		if name == "" || byID[id] != nil || isTaken[name] {
			return
		}
		byID[id], isTaken[name] = &damagedRoom{
			id: id, info: roomlog.RoomInfo{Name: name, Description: file.topics[id], Facts: file.facts[id]},
			backup: opts.Backup[name], opts: opts, lost: map[uint64]string{},
			intact: map[uint64]roomlog.Record{}, carved: map[uint64]roomlog.Record{}, damaged: map[uint64]row{},
		}, true
	}
	candidates := slices.AppendSeq(slices.Concat(slices.Collect(maps.Values(file.names))...), maps.Keys(opts.Backup))
	for id, rows := range rowsOf {
		add(id, provenName(rows, slices.Concat(file.names[id], candidates)))
	}
	for id, names := range file.names { // These rooms have lost all rows, or have only rows without checksums.
		if len(names) > 1 && names[0] == names[1] || len(rowsOf[id]) > 0 {
			add(id, names[0])
		}
	}
	for _, found := range file.rows {
		if !placeRow(found, byID) && rowsOf[found.roomID()][0].seq() == 0 && len(rowsOf[found.roomID()]) > 1 {
			r.nameless = append(r.nameless, found)
		}
	}
	for _, found := range file.carved {
		if d := byID[found.roomID()]; d != nil && found.kind&headerSumBits != 0 {
			record, ok := found.record(d.info.Name)
			if other := d.carved[record.Seq]; ok && !other.IsDeleted() {
				d.carved[record.Seq] = record
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		r.rooms = append(r.rooms, byID[id])
	}
}

// provenName returns the name with which the checksum of one of a room's rows matches, or "".
func provenName(rows []row, names []string) string {
	for _, found := range rows[:min(len(rows), salvageMargin)] {
		for _, name := range names {
			if found.header(name).Epoch != 0 {
				return name
			}
		}
	}
	return ""
}

// placeRow adds a row to its room, and reports whether there is one. The checksum corrects one flipped bit in the key.
func placeRow(found row, byID map[int64]*damagedRoom) bool {
	for bit := -1; bit < 63; bit++ {
		moved := found
		if bit >= 0 {
			moved.key ^= 1 << bit
		}
		d := byID[moved.roomID()]
		if d == nil || bit >= 0 && moved.kind&headerSumBits == 0 {
			continue
		}
		if record, ok := moved.record(d.info.Name); ok {
			d.intact[record.Seq] = record
			if bit >= 0 {
				d.restored = append(d.restored, record.Seq)
			}
			return true
		}
	}
	d := byID[found.roomID()]
	if d != nil {
		d.damaged[found.seq()] = found
	}
	return d != nil
}

// repairRoom restores a room's records and settings, and describes the result.
func (r *Repair) repairRoom(d *damagedRoom, hasTopic, hasAllFacts bool) {
	label := "room " + d.info.Name + ": "
	replayed, isExact := d.replaySettings()
	if !hasTopic {
		d.info.Description = replayed.Description
	}
	if !hasAllFacts {
		maps.DeleteFunc(d.info.Facts, func(key, value string) bool { return strings.Contains(key+value, "\x00") })
		roomlog.Corrections{Facts: d.info.Facts}.Apply(&replayed)
		d.info.Facts = replayed.Facts
	}
	d.restore()
	if isWrong := d.correctSettings(); !hasAllFacts && !isExact {
		r.Lost = append(r.Lost, label+"roles, bans and settings may be outdated: check them with px room "+d.info.Name)
	} else if isWrong || !hasAllFacts {
		r.Restored = append(r.Restored, label+"its topic and settings")
	}
	slices.Sort(d.restored)
	for from, to := range runs(d.restored, func(uint64) string { return "" }) {
		r.Restored = append(r.Restored, label+describeRun(from, to))
	}
	for from, to := range runs(slices.Sorted(maps.Keys(d.lost)), func(seq uint64) string { return d.lost[seq] }) {
		why := " (" + d.lost[from] + ")"
		if d.opts.Backup == nil && d.lost[from] == notInBackup {
			why = ""
		}
		r.Lost = append(r.Lost, label+describeRun(from, to)+why)
	}
	if d.opts.AcceptsLoss {
		d.giveUp()
	}
	for _, record := range d.intact {
		r.epoch = max(r.epoch, record.Epoch)
	}
}

// runs yields the first and last of each series of consecutive sequences that are of the same class.
func runs(seqs []uint64, class func(uint64) string) iter.Seq2[uint64, uint64] {
	return func(yield func(from, to uint64) bool) {
		for start, i := 0, 0; i < len(seqs); i++ {
			if i+1 < len(seqs) && seqs[i+1] == seqs[i]+1 && class(seqs[i+1]) == class(seqs[i]) {
				continue
			}
			if !yield(seqs[start], seqs[i]) {
				return
			}
			start = i + 1
		}
	}
}

func describeRun(from, to uint64) string {
	if from == to {
		return fmt.Sprint("record ", from)
	}
	return fmt.Sprintf("records %d to %d", from, to)
}

// Apply replaces the damaged file. Wherever a crash interrupts it, the partition has either the old or the new file.
func (r *Repair) Apply() error {
	l := r.log
	draft := &partitionFile{log: l, partition: r.Partition, isDraft: true}
	draft.path = filepath.Join(l.partitionsDir(), probePrefix+rand.Text()) // listPartitionFiles removes leftovers.
	defer os.Remove(draft.path + "-wal")
	defer os.Remove(draft.path)
	_, err := draft.ownerTx(true, r.fill)
	p := l.fileOf(r.Partition)
	if err := errors.Join(err, draft.close(), p.close()); err != nil {
		return err
	}
	if !draft.hasEmptyWAL() || !p.hasEmptyWAL() {
		return fmt.Errorf("cannot replace %s: its disk fails, or another program uses the file", p.path)
	}
	p.factsSeen.Store(false)
	p.endless.Clear()
	return replaceContent(p.path, draft.path)
}

// fill writes the repaired rooms to a new file.
func (r *Repair) fill(ctx context.Context, c *sql.Conn) error {
	_, err := c.ExecContext(ctx, createFacts+"; UPDATE owner SET epoch = ?", roomlog.NewEpoch(r.epoch, time.Now()))
	if err != nil {
		return err
	}
	insert, err := c.PrepareContext(ctx, "INSERT OR IGNORE INTO records VALUES (?, ?, ?, ?, ?, ?, ?)")
	if err != nil {
		return err
	}
	defer insert.Close()
	rows := slices.Clone(r.nameless)
	for _, d := range r.rooms {
		_, err := c.ExecContext(ctx, "INSERT INTO rooms VALUES (?, ?, ?)", d.id, d.info.Name, d.info.Description)
		for key, value := range d.info.Facts {
			if err == nil {
				_, err = c.ExecContext(ctx, "INSERT INTO facts VALUES (?, ?, ?)", d.id, key, value)
			}
		}
		if err != nil {
			return err
		}
		for seq := range d.eachSeq {
			rows = append(rows, d.rowOf(seq))
		}
	}
	for _, w := range rows {
		if _, err := insert.ExecContext(ctx, w.key, w.epoch, w.kind, w.user, w.id, w.time, w.content); err != nil {
			return err
		}
	}
	return nil
}

// rowOf returns the row to store for a sequence. That of a lost record fails verification.
func (d *damagedRoom) rowOf(seq uint64) row {
	key := d.keyOf(seq)
	if r, ok := d.intact[seq]; ok {
		return row{key, int64(r.Epoch), encodeKind(&r, r.Epoch), r.User, r.ID, r.Time, r.Content}
	}
	return cmp.Or(d.damaged[seq], row{key: key, content: zeroedText})
}

// replaceContent gives the file at path the content of draft. The file ends up with its own inode again, because the
// scheduler takes a new one for a restored copy, and would return the scheduled messages to their authors.
func replaceContent(path, draft string) error {
	aside, dir := draft+".original", filepath.Dir(path)
	if err := os.Link(path, aside); err != nil {
		return err
	}
	defer os.Remove(aside)
	if err := os.Rename(draft, path); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(dir); err != nil {
		return err
	}
	if err := copyOver(aside, path); err != nil {
		return err
	}
	if err := os.Rename(aside, path); err != nil {
		return err
	}
	return atomicfile.SyncDir(dir)
}

// copyOver durably replaces the content of an existing file.
func copyOver(target, source string) error {
	from, err := os.Open(source)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(target, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Sync(), to.Close())
}

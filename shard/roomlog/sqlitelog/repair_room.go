package sqlitelog

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// This file decides what a repair stores for each record of a room. It does no I/O.

// Why a record stays lost.
const (
	notInBackup  = "the backup has no copy"
	otherHistory = "the backup's copy cannot be verified"
	changedSince = "changed or deleted since the backup"
	maybeChanged = "a later lost record may have changed or deleted the backup's copy"
	expired      = "expired"
	endUnknown   = "the room's end was unreadable, so any newer records are lost"
)

// damagedRoom is a room of a file that is being repaired.
type damagedRoom struct {
	id     int64
	info   roomlog.RoomInfo
	backup roomlog.RoomCopy
	opts   RepairOptions

	first, last uint64 // the sequences of the oldest and newest record, apart from the creation
	lacksEnd    bool   // last stands for an unknown number of records

	intact  map[uint64]roomlog.Record
	carved  map[uint64]roomlog.Record // intact, but possibly outdated
	damaged map[uint64]row

	restored []uint64
	lost     map[uint64]string // why
}

// eachSeq yields the sequences of all records that the room must have.
func (d *damagedRoom) eachSeq(yield func(uint64) bool) {
	for seq := uint64(0); seq <= d.last && yield(seq); {
		seq = max(seq+1, d.first)
	}
}

// findBounds sets first and last. The loss of a room's oldest or newest records leaves no gap, so it needs other evidence:
// the unreadable rows next to the room's own, and whether SQLite fails to find the room's end.
func (d *damagedRoom) findBounds(file *rawFile, isEndUnreadable bool) {
	lostAfter := func(seq uint64) uint64 { return file.lostAfter[d.keyOf(seq)] }
	seqs := slices.Sorted(maps.Keys(d.intact))
	seqs = slices.DeleteFunc(slices.AppendSeq(seqs, maps.Keys(d.carved)), func(seq uint64) bool { return seq == 0 })
	d.first = max(d.backup.First, 1)
	d.last = d.first - 1
	if len(seqs) > 0 {
		d.first, d.last = slices.Min(seqs), slices.Max(seqs)
	}
	for d.first > 1 && d.hasRow(d.first-1) {
		d.first--
	}
	for d.hasRow(d.last + 1) {
		d.last++
	}

	d.first -= min(lostAfter(0), d.first-1)
	isCreationFound := d.hasRow(0) || d.intact[0].Epoch != 0
	isNeverTruncated := d.opts.Retention(d.info) == 0 && !comms.IsPersonal(d.info.Name) && d.backup.First == 0
	switch {
	case roomlog.CheckCut(d.info.Name) != nil, !isCreationFound && isNeverTruncated:
		d.first = 1
	case !isCreationFound && !comms.IsPersonal(d.info.Name):
		for d.first > 1 && d.backup.Records[d.first-1].Epoch != 0 && !d.hasExpired(d.backup.Records[d.first-1]) {
			d.first--
		}
	}

	found := d.last
	for seq := d.first; seq <= found; seq++ {
		d.last = max(d.last, seq+lostAfter(seq))
	}
	if len(seqs) == 0 {
		d.last = max(d.last, d.first-1+lostAfter(0))
	}
	isEndFound := !isEndUnreadable || !file.hasHoles || file.endsRoom[d.keyOf(d.last)] || d.last > found || d.hasRow(d.last)
	if !isEndFound {
		for d.backup.Records[d.last+1].Epoch != 0 {
			d.last++
		}
		d.last, d.lacksEnd = d.last+1, true
	}
}

func (d *damagedRoom) keyOf(seq uint64) int64 { return d.id<<roomShift | int64(seq) }

func (d *damagedRoom) hasRow(seq uint64) bool {
	_, has := d.damaged[seq]
	return has
}

func (d *damagedRoom) hasExpired(r roomlog.Record) bool {
	period := d.opts.Retention(d.info)
	return period > 0 && r.Seq > 0 && time.Since(time.UnixMilli(r.Time)) > period
}

// laterChanges is what the records after the current one say about it.
type laterChanges struct {
	edited      map[uint64]bool // edited or deleted, by any record
	sinceBackup map[uint64]bool // changed in any way by a record that the backup lacks
	savesState  bool            // a record that the backup lacks replaces the saved client state
	isUnknown   bool            // a lost record may have changed anything
}

func (c *laterChanges) add(r *roomlog.Record, isInBackup bool) {
	fact, _ := r.Fact()
	named, _ := fact.Messages()
	if fact.Key == comms.FactMade {
		named = []uint64{0}
	}
	for _, seq := range named {
		c.edited[seq] = true
	}
	if isInBackup {
		return
	}
	if to, reacts := fact.Reaction(); reacts {
		named = []uint64{to.Seq}
	}
	for _, seq := range named {
		c.sinceBackup[seq] = true
	}
	c.savesState = c.savesState || fact.Key == comms.FactVisit
	c.isUnknown = c.isUnknown || r.IsStandIn()
}

// restore fills d.intact as far as that is safe. It goes backward, because a record's changes follow it.
func (d *damagedRoom) restore() {
	later := laterChanges{edited: map[uint64]bool{}, sinceBackup: map[uint64]bool{}}
	for _, seq := range slices.Backward(slices.Collect(d.eachSeq)) {
		r, isKnown := d.intact[seq]
		if !isKnown {
			r, d.lost[seq] = d.replacement(seq, &later)
			isKnown = d.lost[seq] == ""
			if isKnown {
				delete(d.lost, seq)
				d.intact[seq], d.restored = d.withoutDeleted(r), append(d.restored, seq)
			}
		}
		saved, isSaved := d.backup.Records[seq]
		switch {
		case isKnown:
			later.add(&r, isSaved && isSameRecord(r, saved))
		case !isSaved || d.lost[seq] == otherHistory:
			later.isUnknown = later.isUnknown || !d.damaged[seq].isMessage()
		}
	}
}

// isMessage reports whether a damaged row still shows that it changes no other record.
func (r row) isMessage() bool {
	kind, _ := decodeKind(r.kind)
	record := roomlog.Record{Kind: kind}
	return record.IsMessage() && !strings.Contains(r.content, `"key":`) && !strings.Contains(r.content, zeroedText)
}

// replacement returns the record to store in place of a damaged or missing one, or why there is none.
func (d *damagedRoom) replacement(seq uint64, later *laterChanges) (_ roomlog.Record, whyNot string) {
	if r, ok := d.carved[seq]; ok && (r.IsDeleted() || !later.edited[seq]) {
		return r, ""
	}
	saved, isSaved := d.backup.Records[seq]
	if seq == 0 {
		saved.Epoch = max(d.intact[d.first].Epoch, 1)
	}
	fact, _ := saved.Fact()
	_, isReaction := fact.Reaction()
	// Only the deletion of its user changes an account's record, and withoutDeleted repeats that.
	isImmutable := saved.Kind == roomlog.KindName || saved.Kind == roomlog.KindSet && !isReaction && fact.Key != comms.FactVisit
	isImmutable = isImmutable || seq == 0 && saved.Content == ""
	switch {
	case d.lacksEnd && seq == d.last:
		return saved, endUnknown
	case !isSaved:
		return saved, notInBackup
	case d.damaged[seq].proves(&saved):
		return saved, ""
	case !d.matchesNeighbours(saved):
		return saved, otherHistory
	case saved.IsDeleted() || isImmutable || d.info.IsClosed():
		return saved, ""
	case later.sinceBackup[seq] || fact.Key == comms.FactVisit && later.savesState:
		return saved, changedSince
	case later.isUnknown:
		return saved, maybeChanged
	case d.hasExpired(saved):
		return saved, expired
	}
	return saved, ""
}

// proves reports whether a damaged row held exactly this version of a record. If the damage is in a checksum, the fields
// that it covers are intact.
func (r row) proves(saved *roomlog.Record) bool {
	differs := r.kind ^ encodeKind(saved, saved.Epoch)
	hasContent := differs&contentSumBits == 0 || differs&kindBits == 0 && r.content == saved.Content && r.time != 0
	hasHeader := differs&headerSumBits == 0 || r.id == saved.ID && r.time == saved.Time
	return hasContent && (hasHeader || saved.Seq == 0)
}

// matchesNeighbours reports whether the backup has the same history as the room around a record. After the restore of
// an older copy, the same sequences belong to other records.
func (d *damagedRoom) matchesNeighbours(saved roomlog.Record) bool {
	if header := d.damaged[saved.Seq].header(d.info.Name); header.Epoch != 0 {
		return isSameRecord(header, saved)
	}
	hasNeighbour, hasMatch := false, false
	for _, step := range []uint64{1, ^uint64(0)} { // Adding the latter subtracts 1.
		neighbour, found := d.nextKnown(saved.Seq, step)
		other, isSaved := d.backup.Records[neighbour.Seq]
		if found && isSaved && !isSameRecord(neighbour, other) {
			return false
		}
		hasNeighbour, hasMatch = hasNeighbour || found, hasMatch || found && isSaved
	}
	return hasMatch || !hasNeighbour
}

// nextKnown returns the nearest record in one direction that is no stand-in.
func (d *damagedRoom) nextKnown(seq, step uint64) (_ roomlog.Record, found bool) {
	for seq += step; seq <= d.last; seq += step {
		if r := cmp.Or(d.intact[seq], d.carved[seq]); r.Epoch != 0 && !r.IsStandIn() {
			return r, true
		}
	}
	return roomlog.Record{}, false
}

// isSameRecord compares what no edit changes.
func isSameRecord(r, saved roomlog.Record) bool {
	if r.Seq == 0 { // A backup has the time only of a room with a creator.
		return r.User == saved.User && (r.User == "" || r.Time == saved.Time)
	}
	return r.Epoch == saved.Epoch && r.User == saved.User && r.ID == saved.ID && r.Time == saved.Time
}

// withoutDeleted removes what the closing of the room or the deletion of a user would have removed from a record.
func (d *damagedRoom) withoutDeleted(r roomlog.Record) roomlog.Record {
	_, hasText := r.Text()
	_, isReaction := r.Reaction()
	entry, _ := r.Name()
	switch isOrphan := d.opts.IsDeleted(r.User); {
	case r.Kind == roomlog.KindCreated && (isOrphan || d.info.IsClosed()):
		r.Content = ""
	case d.info.IsClosed():
		return r.WithoutText()
	case isOrphan && (hasText || isReaction):
		return r.WithText("")
	case d.opts.IsFormerEntry(entry):
		return r.WithoutEntry()
	}
	return r
}

// giveUp stores a stand-in for each lost record.
func (d *damagedRoom) giveUp() {
	previous := roomlog.Record{Room: d.info.Name}
	for seq := range d.eachSeq {
		switch _, isLost := d.lost[seq]; {
		case isLost && seq == 0:
			d.intact[0] = d.withoutDeleted(roomlog.Record{Room: d.info.Name, Epoch: 1, Content: d.info.Description})
		case isLost:
			d.intact[seq] = d.withoutDeleted(roomlog.StandIn(seq, &previous))
		}
		previous = d.intact[seq]
	}
}

// correctSettings compares d.info with the records, and reports whether it was wrong.
func (d *damagedRoom) correctSettings() bool {
	var replay roomlog.Replay
	for seq := range d.eachSeq {
		replay.Add(new(cmp.Or(d.intact[seq], roomlog.StandIn(seq, &roomlog.Record{}))))
	}
	corrections := replay.Compare(d.info)
	corrections.Apply(&d.info)
	return !corrections.IsEmpty()
}

// replaySettings returns the topic and settings according to the backup and the intact records, and whether those cover the
// room's whole history.
func (d *damagedRoom) replaySettings() (info roomlog.RoomInfo, isExact bool) {
	info, isExact = roomlog.RoomInfo{Facts: maps.Clone(d.backup.Facts)}, true
	for seq := uint64(0); seq <= d.last; seq = max(seq+1, min(d.backup.First, d.first)) {
		r := cmp.Or(d.intact[seq], d.carved[seq], d.backup.Records[seq])
		isExact = isExact && (seq == 0 || r.Epoch != 0 && !r.IsStandIn())
		if r.Kind == roomlog.KindTopic || seq == 0 {
			info.Description = r.Content
		}
		for _, fact := range r.RoomFacts() {
			info.Facts = roomlog.WithFact(info.Facts, fact)
		}
	}
	return info, isExact
}

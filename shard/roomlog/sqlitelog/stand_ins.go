package sqlitelog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// Once a read has found damage, this file repeats it row by row, and puts stand-ins in place of the unreadable rows.

const (
	// maxSalvaged limits a page with stand-ins, because each row of a corrupt SQLite page costs a query.
	maxSalvaged = 256
	// salvageMargin is about the number of rows in one SQLite page. Zeroed rows mislead SQLite's search within their
	// page, but a scan that begins before that page passes them.
	salvageMargin = 100
)

// roomScan has what is readable of a range of a room's rows.
type roomScan struct {
	intact  map[uint64]roomlog.Record
	damaged map[uint64]row
}

// scanRoom reads the rows with sequences between from and to, and skips those that SQLite cannot read.
func scanRoom(ctx context.Context, db *pool, roomID int64, room string, from, to uint64) (roomScan, error) {
	s := roomScan{map[uint64]roomlog.Record{}, map[uint64]row{}}
	for next := from; next <= to; next++ {
		err := eachRow(ctx, db, roomID<<roomShift|int64(next), to-next+1, func(found row) {
			if found.roomID() != roomID || found.seq() < next || found.seq() > to {
				return
			}
			if r, ok := found.record(room); ok {
				s.intact[r.Seq], next = r, r.Seq
			} else {
				s.damaged[r.Seq] = found
			}
		})
		if err != nil && !errors.Is(markDamaged(err), roomlog.ErrDamaged) {
			return s, err
		}
	}
	return s, nil
}

// eachRow visits up to limit rows, beginning at a key. It has no upper bound, at which one damaged key would end it.
func eachRow(ctx context.Context, db *pool, key int64, limit uint64, visit func(row)) error {
	rows, err := db.QueryContext(ctx, "SELECT * FROM records WHERE key >= ? ORDER BY key LIMIT ?", key, limit)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if found, err := scanRow(rows); err == nil {
			visit(found)
		}
	}
	return rows.Err()
}

// record returns an intact record or its stand-in.
func (s roomScan) record(room string, seq uint64) roomlog.Record {
	if r, ok := s.intact[seq]; ok {
		return r
	}
	remains := s.damaged[seq].header(room)
	near := remains
	// A later record's time is preferable, because retention would otherwise remove the row before it has expired.
	for later := seq + 1; near.Epoch == 0 && later <= seq+salvageMargin; later++ {
		near = s.intact[later]
	}
	for earlier := seq; near.Epoch == 0 && earlier > 0 && earlier+salvageMargin > seq; earlier-- {
		near = s.intact[earlier-1]
	}
	near.Room = room
	r := roomlog.StandIn(seq, &near)
	r.Remains = &remains
	return r
}

// salvage is like run, for a page with damage.
func (q pageQuery) salvage(ctx context.Context, db *pool, roomID int64) (page []roomlog.Record, err error) {
	from, to := q.from, q.to
	if q.to > 0 { // Otherwise the page has only the creation record.
		var first uint64
		if first, err = oldestSeq(ctx, db, roomID); err != nil {
			return nil, err
		}
		end, _, err := salvageEnd(ctx, db, roomID, q.room)
		if err != nil {
			return nil, err
		}
		from, to = max(from, first), min(to, end.Seq)
	}
	if from > to {
		return nil, nil
	}
	if count := min(to-from+1, uint64(max(q.limit, 1)), maxSalvaged); q.backward {
		from = to - count + 1
	} else {
		to = from + count - 1
	}
	s, err := scanRoom(ctx, db, roomID, q.room, from-min(from, salvageMargin), min(to+salvageMargin, maxSeq))
	for seq := from; seq <= to; seq++ {
		page = append(page, s.record(q.room, seq))
	}
	if q.backward {
		slices.Reverse(page)
	}
	size := 0
	for i := range page {
		if size += len(page[i].Content); size >= q.maxBytes {
			return page[:i+1], err
		}
	}
	return page, err
}

// oldestSeq returns RoomInfo.First. If damage hides that, it returns 0, and reads find the damage.
func oldestSeq(ctx context.Context, db *pool, roomID int64) (first uint64, err error) {
	err = db.QueryRowContext(ctx, "SELECT "+firstSeqSQL+" FROM rooms WHERE id = ?", roomID).Scan(&first)
	if errors.Is(markDamaged(err), roomlog.ErrDamaged) {
		return 0, nil
	}
	return first, err
}

// salvageEnd is like newestPosition, but tolerates damage. If it cannot tell where the room ends, it counts one lost
// record after the last row that it finds, and isKnown is false.
func salvageEnd(ctx context.Context, db *pool, roomID int64, room string) (end roomlog.Position, isKnown bool, err error) {
	end, err = newestPosition(ctx, db, roomID, room)
	if !errors.Is(markDamaged(err), roomlog.ErrDamaged) {
		return end, true, err
	}
	var newestKey int64
	const query = "SELECT key FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC LIMIT 1"
	db.QueryRowContext(ctx, query, roomID<<roomShift, roomID<<roomShift|maxSeq).Scan(&newestKey) //nolint:errcheck // it stays 0
	first, err := oldestSeq(ctx, db, roomID)
	if err != nil {
		return end, false, err
	}
	// Find the last intact record by bisection. One corrupt page does not hide a whole window.
	const window = 3 * salvageMargin
	var last roomScan
	low, high := max(first, 1)-1, uint64(maxSeq-window)
	for probe := low; low <= high; probe = low + min((high-low)/2, low) {
		s, err := scanRoom(ctx, db, roomID, room, probe, probe+window)
		if err != nil {
			return end, false, err
		}
		if len(s.intact) > 0 || last.intact == nil {
			last, low, end.Seq = s, probe+window/2, max(first, 1)-1
		} else {
			high = probe - 1
		}
	}
	for seq := range last.intact {
		end.Seq = max(end.Seq, seq)
	}
	for last.damaged[end.Seq+1].key != 0 {
		end.Seq++
	}
	if isKnown = newestKey == roomID<<roomShift|int64(end.Seq); !isKnown {
		end.Seq++
	}
	end.Epoch = last.record(room, end.Seq).Epoch
	return end, isKnown, nil
}

// setLacksEnd records whether damage hides where a room ends.
func (p *partitionFile) setLacksEnd(room string, lacksEnd bool) {
	if lacksEnd {
		p.endless.Store(room, true)
	} else {
		p.endless.Delete(room)
	}
}

// checkStorable rejects a stand-in, and any record that might take the sequence of a lost one, which px repair could restore.
func (p *partitionFile) checkStorable(r *roomlog.Record) error {
	if _, lacksEnd := p.endless.Load(r.Room); lacksEnd || r.IsDamaged() {
		return fmt.Errorf("%w: %w: room %s requires px repair", roomlog.ErrRefused, roomlog.ErrDamaged, r.Room)
	}
	return nil
}

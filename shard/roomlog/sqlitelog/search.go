package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog/direct"
)

// A search is throttled: it works for about half a millisecond, then sleeps for twice as long. On a small host with
// two CPUs, chat traffic needs both, so a search must not occupy one fully.
const (
	searchBurst = 400_000 // bytes of text scanned between pauses
	searchPause = time.Millisecond
	recordCost  = 200 // cost of reading one record, in equivalent bytes of text

	maxOpenCost = 5 * time.Millisecond // limits the opening time that Search throttles for; more is I/O wait
)

// Search finds the newest records that contain a text. It scans every record, because an index would make every
// append more expensive.
func (l *Log) Search(ctx context.Context, partition int, room string, q roomlog.Search) (found roomlog.Found, err error) {
	p := l.fileOf(partition)
	err = l.withDB(partition, func(db *sql.DB) error {
		id, _, err := findRoom(ctx, db, room)
		if err != nil {
			return err
		}
		began := time.Now()
		s, err := openSearcher(p.path, l.sync)
		if err != nil {
			return err
		}
		time.Sleep(2 * min(time.Since(began), maxOpenCost)) // pause after opening, to throttle searches of many small rooms too
		found, err = s.search(ctx, id, q)
		return errors.Join(err, s.close())
	})
	for i := range found.Records {
		found.Records[i].Room = room
	}
	return found, err
}

// searcher is a dedicated connection for one search, so that no other call waits for it.
type searcher struct {
	conn      *direct.Conn
	scanStmt  *direct.Stmt // selects the columns needed for matching, newest first
	fetchStmt *direct.Stmt // selects the remaining columns of a match
}

// openSearcher opens a searcher on the file at path, which must have its schema.
func openSearcher(path, sync string) (*searcher, error) {
	conn, err := direct.Open(path, pragmas(sync)...)
	if err != nil {
		return nil, err
	}
	s := &searcher{conn: conn}
	if s.scanStmt, err = conn.Prepare("SELECT key, kind, time, content FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC"); err == nil {
		s.fetchStmt, err = conn.Prepare("SELECT epoch, user, id FROM records WHERE key = ?")
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *searcher) close() error {
	var errs []error
	for _, stmt := range []*direct.Stmt{s.scanStmt, s.fetchStmt} {
		if stmt != nil {
			errs = append(errs, stmt.Close())
		}
	}
	return errors.Join(append(errs, s.conn.Close())...)
}

// search runs q on the room with the given ID.
func (s *searcher) search(ctx context.Context, room int64, q roomlog.Search) (roomlog.Found, error) {
	searching := q.Begin()
	if q.Before <= 1 {
		return searching.Found, nil
	}
	first, last := room<<roomShift|1, room<<roomShift|int64(min(q.Before-1, maxSeq))
	if err := errors.Join(s.scanStmt.BindInt(1, first), s.scanStmt.BindInt(2, last)); err != nil {
		return searching.Found, err
	}
	defer s.scanStmt.Reset()
	for burst := 0; ctx.Err() == nil; {
		row, err := s.scanStmt.Step()
		if err != nil {
			return searching.Found, err
		}
		if !row {
			searching.Found.From = 1 // no older records exist, even if the room was truncated
			return searching.Found, nil
		}
		r := roomlog.Record{Seq: uint64(s.scanStmt.Int(0) & maxSeq), Time: s.scanStmt.Int(2), Content: s.scanStmt.Text(3)}
		r.Kind, r.Own = decodeKindAndAuth(s.scanStmt.Int(1))
		if searching.Match(&r) {
			if err := s.fetch(&r, s.scanStmt.Int(0)); err != nil {
				return searching.Found, err
			}
			searching.Add(r)
			burst += recordCost // fetch reads the record again
		}
		if searching.Done() {
			return searching.Found, nil
		}
		if burst += recordCost + len(r.Content); burst >= searchBurst {
			burst = 0
			time.Sleep(searchPause)
		}
	}
	return searching.Found, ctx.Err()
}

// fetch fills in the remaining fields of scanStmt's current record. Both statements see the same snapshot.
func (s *searcher) fetch(r *roomlog.Record, key int64) error {
	defer s.fetchStmt.Reset()
	if err := s.fetchStmt.BindInt(1, key); err != nil {
		return err
	}
	if _, err := s.fetchStmt.Step(); err != nil {
		return err
	}
	r.Epoch, r.User, r.ID = uint64(s.fetchStmt.Int(0)), strings.Clone(s.fetchStmt.Text(1)), strings.Clone(s.fetchStmt.Text(2))
	r.Content = strings.Clone(r.Content)
	return nil
}

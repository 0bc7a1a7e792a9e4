package chatimport

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/shard/roomlog/sqlitelog/direct"
)

// sorter holds all that grows with the number of messages in a temporary SQLite database, so that memory use does not.
// The database's file has no name, and vanishes even after a crash.
type sorter struct {
	conn     *direct.Conn
	channels map[string]*channelRows // by source ID; only channels with messages
	ids      []string                // the source IDs of those channels, by channelRows.number
	added    uint64
	progress func(added uint64)

	insert, count, remember, find, keepTargets, findTarget, findAt *direct.Stmt
}

// channelRows describes a channel's messages in the sorter.
type channelRows struct {
	number  int64
	entries uint64
	oldest  time.Time
}

const sorterSchema = `
	CREATE TABLE messages(channel INTEGER, rank INTEGER, id TEXT, parent TEXT, author TEXT, text TEXT, details TEXT);
	CREATE TABLE occurrences(key TEXT PRIMARY KEY, n INTEGER) WITHOUT ROWID;
	CREATE TABLE stored(id TEXT PRIMARY KEY, author TEXT, seq INTEGER) WITHOUT ROWID;
	CREATE TABLE targets(id TEXT PRIMARY KEY, room TEXT, seq INTEGER) WITHOUT ROWID;
	BEGIN`

func newSorter(progress func(added uint64)) (*sorter, error) {
	conn, err := direct.Open("", "temp_store = FILE", "journal_mode = OFF", "synchronous = OFF", "cache_size = -4000")
	if err != nil {
		return nil, sorterError(err)
	}
	s := &sorter{conn: conn, channels: map[string]*channelRows{}, progress: progress}
	err = conn.Exec(sorterSchema)
	for stmt, query := range map[**direct.Stmt]string{
		&s.insert:      `INSERT INTO messages VALUES (?6, ?7, ?1, ?2, ?3, ?4, ?5)`,
		&s.count:       `INSERT INTO occurrences VALUES (?1, 1) ON CONFLICT DO UPDATE SET n = n + 1 RETURNING n`,
		&s.remember:    `INSERT OR IGNORE INTO stored VALUES (?1, ?2, ?3)`,
		&s.find:        `SELECT author, seq FROM stored WHERE id = ?1`,
		&s.keepTargets: `INSERT OR IGNORE INTO targets SELECT id, ?1, seq FROM stored WHERE seq != 0`,
		&s.findTarget:  `SELECT room, seq FROM targets WHERE id = ?1`,
		&s.findAt:      `SELECT channel, author, text, details ->> 'Edited' FROM messages WHERE rank IN (?1, ?1 + 1)`,
	} {
		if err == nil {
			*stmt, err = conn.Prepare(query)
		}
	}
	if err != nil {
		return nil, errors.Join(sorterError(err), s.close())
	}
	return s, nil
}

func sorterError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot use the temporary database; set TMPDIR to a directory with enough free space: %w", err)
}

func (s *sorter) close() (err error) {
	for _, stmt := range []*direct.Stmt{s.insert, s.count, s.remember, s.find, s.keepTargets, s.findTarget, s.findAt} {
		if stmt != nil {
			err = errors.Join(err, stmt.Close())
		}
	}
	return errors.Join(err, s.conn.Close())
}

// bind binds the texts to the first parameters of a statement, and the numbers to those that follow.
func bind(stmt *direct.Stmt, texts []string, numbers ...int64) error {
	size := 0
	for _, text := range texts {
		size += len(text)
	}
	err := stmt.Reserve(size)
	for n, text := range texts {
		if err == nil {
			err = stmt.BindText(n+1, text)
		}
	}
	for n, number := range numbers {
		if err == nil {
			err = stmt.BindInt(len(texts)+n+1, number)
		}
	}
	return err
}

func run(stmt *direct.Stmt, texts []string, numbers ...int64) error {
	if err := bind(stmt, texts, numbers...); err != nil {
		return sorterError(err)
	}
	return sorterError(stmt.Run())
}

// Add implements source.Sink.
func (s *sorter) Add(m *source.Message) error {
	rows := s.channels[m.Channel]
	if rows == nil {
		rows = &channelRows{number: int64(len(s.channels)), oldest: m.Time}
		s.channels[m.Channel], s.ids = rows, append(s.ids, m.Channel)
	}
	rows.entries++
	if m.Time.Before(rows.oldest) {
		rows.oldest = m.Time
	}
	details, err := json.Marshal(&m.Details)
	if err != nil {
		return err
	}
	rank := 2 * m.Time.UnixMicro()
	if m.Parent != "" { // A bot may reply within the same millisecond.
		rank++
	}
	s.added++
	s.progress(s.added)
	return run(s.insert, []string{m.ID, m.Parent, m.Author, m.Text, string(details)}, rows.number, rank)
}

// Occurrence implements source.Sink.
func (s *sorter) Occurrence(key string) (int, error) {
	if err := bind(s.count, []string{key}); err != nil {
		return 0, sorterError(err)
	}
	defer s.count.Reset()
	if _, err := s.count.Step(); err != nil {
		return 0, sorterError(err)
	}
	return int(s.count.Int(0)), nil
}

// sort must be called after the last Add.
func (s *sorter) sort() error {
	return sorterError(s.conn.Exec(`CREATE INDEX by_time ON messages(channel, rank)`))
}

// each visits the messages of the channels by time. Messages with the same time keep the order of the export. isRepeat
// is true for a message whose ID has already been visited.
func (s *sorter) each(channels []*channelRows, visit func(m *source.Message, isRepeat bool) error) (err error) {
	var numbers []string
	for _, c := range channels {
		numbers = append(numbers, strconv.FormatInt(c.number, 10))
	}
	rows, err := s.conn.Prepare(`SELECT rank, id, parent, author, text, details FROM messages
		WHERE channel IN (` + strings.Join(numbers, ",") + `) ORDER BY rank, rowid`)
	if err != nil {
		return sorterError(err)
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	var at int64
	ties := map[string]bool{} // IDs of the messages at that time
	for {
		if more, err := rows.Step(); !more {
			return sorterError(err)
		}
		text := func(column int) string { return strings.Clone(rows.Text(column)) }
		m := source.Message{Time: time.UnixMicro(rows.Int(0) / 2), ID: text(1), Parent: text(2), Author: text(3), Text: text(4)}
		if details := rows.Text(5); details != "{}" {
			if err := json.Unmarshal([]byte(details), &m.Details); err != nil {
				return err
			}
		}
		if m.Time.UnixMicro() != at {
			at = m.Time.UnixMicro()
			clear(ties)
		}
		isRepeat := ties[m.ID]
		ties[m.ID] = true
		if err := visit(&m, isRepeat); err != nil {
			return err
		}
	}
}

// indexTimes must be called before eachAt.
func (s *sorter) indexTimes() error {
	return sorterError(s.conn.Exec(`CREATE INDEX IF NOT EXISTS by_time_only ON messages(rank)`))
}

// eachAt visits the messages of all channels that have a time in Unix milliseconds.
func (s *sorter) eachAt(at int64, visit func(channel, author, text string, isEdited bool)) error {
	rows := s.findAt
	if err := bind(rows, nil, 2*time.UnixMilli(at).UnixMicro()); err != nil {
		return sorterError(err)
	}
	defer rows.Reset()
	for {
		if more, err := rows.Step(); !more {
			return sorterError(err)
		}
		visit(s.ids[rows.Int(0)], strings.Clone(rows.Text(1)), rows.Text(2), rows.Int(3) != 0)
	}
}

// storedMessage is a message that a room has, or is about to get.
type storedMessage struct {
	author string
	seq    uint64 // 0 if the message is in another room
}

// forgetStored starts a new room.
func (s *sorter) forgetStored() error { return sorterError(s.conn.Exec(`DELETE FROM stored`)) }

func (s *sorter) rememberStored(id string, m storedMessage) error {
	return run(s.remember, []string{id, m.author}, int64(m.seq))
}

func (s *sorter) findStored(id string) (m storedMessage, found bool, err error) {
	if err := bind(s.find, []string{id}); err != nil {
		return m, false, sorterError(err)
	}
	defer s.find.Reset()
	if found, err = s.find.Step(); found {
		m = storedMessage{author: strings.Clone(s.find.Text(0)), seq: uint64(s.find.Int(1))}
	}
	return m, found, sorterError(err)
}

// keepLinkTargets records the numbers of the current room's messages, for links from any room.
func (s *sorter) keepLinkTargets(room string) error { return run(s.keepTargets, []string{room}) }

// findLinkTarget returns the room and number of a message. seq is 0 if the message is not imported.
func (s *sorter) findLinkTarget(id string) (room string, seq uint64, err error) {
	if err := bind(s.findTarget, []string{id}); err != nil {
		return "", 0, sorterError(err)
	}
	defer s.findTarget.Reset()
	found, err := s.findTarget.Step()
	if !found {
		return "", 0, sorterError(err)
	}
	return strings.Clone(s.findTarget.Text(0)), uint64(s.findTarget.Int(1)), nil
}

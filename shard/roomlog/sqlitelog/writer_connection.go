package sqlitelog

import (
	"errors"
	"fmt"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog/direct"
)

// writer is a partition's one connection for appends, with a prepared statement for
// each step of an append.
type writer struct {
	conn  *direct.Conn
	sync  string         // the connection's current sync mode
	stmts []*direct.Stmt // all statements below, for closing

	beginStmt, commitStmt, rollbackStmt        *direct.Stmt
	ownerStmt, insertStmt                      *direct.Stmt
	findRoomStmt, createRoomStmt, describeStmt *direct.Stmt
}

// openWriter opens a writer on the file at path, which must have its schema.
func openWriter(path string) (*writer, error) {
	conn, err := direct.Open(path, pragmas(roomlog.SyncNormal)...)
	if err != nil {
		return nil, err
	}
	w := &writer{conn: conn, sync: roomlog.SyncNormal}
	for _, s := range []struct {
		into  **direct.Stmt
		query string
	}{
		{&w.beginStmt, "BEGIN IMMEDIATE"},
		{&w.commitStmt, "COMMIT"},
		{&w.rollbackStmt, "ROLLBACK"},
		{&w.ownerStmt, "SELECT epoch, released FROM owner WHERE id = 1"},
		{&w.insertStmt, "INSERT INTO records VALUES (?, ?, ?, ?, ?, ?, ?)"},
		{&w.findRoomStmt, "SELECT id FROM rooms WHERE name = ?"},
		{&w.createRoomStmt, "INSERT INTO rooms (name, description) VALUES (?, ?)"},
		{&w.describeStmt, "UPDATE rooms SET description = ? WHERE id = ?"},
	} {
		if *s.into, err = conn.Prepare(s.query); err != nil {
			return nil, errors.Join(err, w.close())
		}
		w.stmts = append(w.stmts, *s.into)
	}
	return w, nil
}

func (w *writer) close() error {
	var errs []error
	for _, s := range w.stmts {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, w.conn.Close())...)
}

func (w *writer) setSync(mode string) error {
	if mode == w.sync {
		return nil
	}
	if err := w.conn.Exec("PRAGMA synchronous=" + mode); err != nil {
		return err
	}
	w.sync = mode
	return nil
}

func (w *writer) begin() error   { return w.beginStmt.Run() }
func (w *writer) commit() error  { return w.commitStmt.Run() }
func (w *writer) rollback() bool { return w.rollbackStmt.Run() == nil }

// checkOwner returns ErrFenced if, within the current transaction, the owner record has a different epoch or is
// released.
func (w *writer) checkOwner(epoch uint64) error {
	defer w.ownerStmt.Reset()
	row, err := w.ownerStmt.Step()
	if err == nil && !row {
		err = errors.New("the partition has no owner record")
	}
	if err != nil {
		return err
	}
	if now, released := uint64(w.ownerStmt.Int(0)), w.ownerStmt.Int(1) != 0; now != epoch || released {
		return fmt.Errorf("%w: epoch %d, not %d", roomlog.ErrFenced, now, epoch)
	}
	return nil
}

// insertRecord inserts a record into the room with the given ID.
func (w *writer) insertRecord(room int64, epoch uint64, r *roomlog.Record) error {
	return runWithRecord(w.insertStmt, room, epoch, r)
}

// runWithRecord runs s with the columns of a record as its parameters.
func runWithRecord(s *direct.Stmt, room int64, epoch uint64, r *roomlog.Record) error {
	err := s.Reserve(len(r.User) + len(r.ID) + len(r.Content))
	return runBound(s, err,
		s.BindInt(1, room<<roomShift|int64(r.Seq)), s.BindInt(2, int64(epoch)), s.BindInt(3, encodeKind(r, epoch)),
		s.BindText(4, r.User), s.BindText(5, r.ID), s.BindInt(6, r.Time), s.BindText(7, r.Content))
}

// roomID returns a room's ID, or 0 if the room does not exist.
func (w *writer) roomID(name string) (id int64, err error) {
	defer w.findRoomStmt.Reset()
	err = w.findRoomStmt.Reserve(len(name))
	if err = errors.Join(err, w.findRoomStmt.BindText(1, name)); err != nil {
		return 0, err
	}
	row, err := w.findRoomStmt.Step()
	if err != nil || !row {
		return 0, err
	}
	return w.findRoomStmt.Int(0), nil
}

// createRoom inserts a room, which must not exist yet, and returns its id.
func (w *writer) createRoom(name, description string) (id int64, err error) {
	err = w.createRoomStmt.Reserve(len(name) + len(description))
	if err := runBound(w.createRoomStmt, err, w.createRoomStmt.BindText(1, name), w.createRoomStmt.BindText(2, description)); err != nil {
		return 0, err
	}
	return w.conn.LastInsertID(), nil
}

// setDescription stores a room's new topic.
func (w *writer) setDescription(room int64, topic string) error {
	err := w.describeStmt.Reserve(len(topic))
	return runBound(w.describeStmt, err, w.describeStmt.BindText(1, topic), w.describeStmt.BindInt(2, room))
}

// runBound runs s, unless binding its parameters produced an error.
func runBound(s *direct.Stmt, bindErrs ...error) error {
	for _, err := range bindErrs {
		if err != nil {
			return err
		}
	}
	return s.Run()
}

package direct

import (
	"fmt"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Stmt is a prepared statement. To execute it, bind every parameter, call Step until it returns false, and call
// Reset. Bindings persist across executions.
type Stmt struct {
	conn   *Conn
	handle uintptr // SQLite's statement

	// Buffer for bound text, in SQLite's memory.
	textBuf  uintptr
	textCap  int // in bytes
	textUsed int
}

// Prepare compiles query, one statement, for many runs.
func (c *Conn) Prepare(query string) (*Stmt, error) {
	text, err := libc.CString(query)
	if err != nil {
		return nil, err
	}
	defer libc.Xfree(c.tls, text)
	out := c.tls.Alloc(int(unsafe.Sizeof(text)))
	defer c.tls.Free(int(unsafe.Sizeof(text)))
	*(*uintptr)(pointer(out)) = 0
	rc := sqlite3.Xsqlite3_prepare_v3(c.tls, c.handle, text, -1, sqlite3.SQLITE_PREPARE_PERSISTENT, out, 0)
	if rc != sqlite3.SQLITE_OK {
		return nil, fmt.Errorf("prepare %q: %w", query, c.asError(rc))
	}
	return &Stmt{conn: c, handle: *(*uintptr)(pointer(out))}, nil
}

// Close frees the statement; one left open keeps its connection alive.
func (s *Stmt) Close() error {
	rc := sqlite3.Xsqlite3_finalize(s.conn.tls, s.handle)
	libc.Xfree(s.conn.tls, s.textBuf)
	s.handle, s.textBuf, s.textCap = 0, 0, 0
	return s.conn.check(rc)
}

// Reserve discards the previous execution's text and allocates space for n bytes. Call it before binding any text.
func (s *Stmt) Reserve(n int) error {
	s.textUsed = 0
	if n <= s.textCap && s.textBuf != 0 {
		return nil
	}
	size := max(n, 2*s.textCap, 512)
	text := libc.Xmalloc(s.conn.tls, libc.Tsize_t(size))
	if text == 0 {
		return s.conn.asError(sqlite3.SQLITE_NOMEM)
	}
	libc.Xfree(s.conn.tls, s.textBuf)
	s.textBuf, s.textCap = text, size
	return nil
}

// BindInt binds parameter i, counting from 1.
func (s *Stmt) BindInt(i int, v int64) error {
	return s.conn.check(sqlite3.Xsqlite3_bind_int64(s.conn.tls, s.handle, int32(i), v))
}

// BindText binds parameter i, counting from 1. Reserve must have allocated space for it.
func (s *Stmt) BindText(i int, v string) error {
	if len(v) > s.textCap-s.textUsed || s.textBuf == 0 {
		return fmt.Errorf("bind %d bytes of text: %d are reserved", len(v), s.textCap-s.textUsed)
	}
	at := s.textBuf + uintptr(s.textUsed)
	s.textUsed += copy(unsafe.Slice((*byte)(pointer(at)), len(v)), v)
	return s.conn.check(sqlite3.Xsqlite3_bind_text(s.conn.tls, s.handle, int32(i), at, int32(len(v)), sqlite3.SQLITE_STATIC))
}

// Step advances to the next row, and returns false if there is none.
func (s *Stmt) Step() (row bool, err error) {
	switch rc := sqlite3.Xsqlite3_step(s.conn.tls, s.handle); rc {
	case sqlite3.SQLITE_ROW:
		return true, nil
	case sqlite3.SQLITE_DONE:
		return false, nil
	default:
		return false, s.conn.asError(rc)
	}
}

// Int returns column i of the current row, counting from 0.
func (s *Stmt) Int(i int) int64 {
	return sqlite3.Xsqlite3_column_int64(s.conn.tls, s.handle, int32(i))
}

// Text returns column i of the current row, counting from 0. The string points into SQLite's memory and is valid only
// until the next Step or Reset; clone it to keep it.
func (s *Stmt) Text(i int) string {
	at := sqlite3.Xsqlite3_column_text(s.conn.tls, s.handle, int32(i))
	return unsafe.String((*byte)(pointer(at)), sqlite3.Xsqlite3_column_bytes(s.conn.tls, s.handle, int32(i)))
}

// Reset ends an execution and releases its locks. Any error has already been returned by Step.
func (s *Stmt) Reset() { sqlite3.Xsqlite3_reset(s.conn.tls, s.handle) }

// Run executes a statement that returns no rows.
func (s *Stmt) Run() error {
	_, err := s.Step()
	s.Reset()
	return err
}

package direct

import (
	"errors"
	"fmt"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Error is an error returned by SQLite.
type Error struct {
	code int32  // SQLite's extended result code
	text string // SQLite's message
}

func (e *Error) Error() string { return e.text }

// Code is SQLite's extended result code; its low byte is the primary one.
func (e *Error) Code() int { return int(e.code) }

// Conn is one connection to one database file.
type Conn struct {
	tls    *libc.TLS // the stack and thread state of SQLite's C code
	handle uintptr   // SQLite's connection; 0 if opening failed
}

// Open opens the database at path, which must exist, and runs pragmas on it.
func Open(path string, pragmas ...string) (*Conn, error) {
	c := &Conn{tls: libc.NewTLS()}
	err := c.open(path)
	for _, pragma := range pragmas {
		if err == nil {
			err = c.Exec("PRAGMA " + pragma)
		}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", path, err), c.Close())
	}
	return c, nil
}

// open sets c.handle, which Close must free even after an error.
func (c *Conn) open(path string) error {
	name, err := libc.CString(path)
	if err != nil {
		return err
	}
	defer libc.Xfree(c.tls, name)
	out := c.tls.Alloc(int(unsafe.Sizeof(name)))
	defer c.tls.Free(int(unsafe.Sizeof(name)))
	*(*uintptr)(pointer(out)) = 0
	// One goroutine at a time uses the connection, so SQLite need not lock around each call.
	rc := sqlite3.Xsqlite3_open_v2(c.tls, name, out, sqlite3.SQLITE_OPEN_READWRITE|sqlite3.SQLITE_OPEN_NOMUTEX, 0)
	c.handle = *(*uintptr)(pointer(out))
	if rc != sqlite3.SQLITE_OK {
		return c.asError(rc)
	}
	return c.check(sqlite3.Xsqlite3_extended_result_codes(c.tls, c.handle, 1))
}

// Close closes the connection. Its statements must be closed first.
func (c *Conn) Close() error {
	defer c.tls.Close()
	if c.handle == 0 {
		return nil
	}
	return c.check(sqlite3.Xsqlite3_close(c.tls, c.handle))
}

// Exec runs a statement without parameters and drops its rows.
func (c *Conn) Exec(query string) error {
	text, err := libc.CString(query)
	if err != nil {
		return err
	}
	defer libc.Xfree(c.tls, text)
	return c.check(sqlite3.Xsqlite3_exec(c.tls, c.handle, text, 0, 0, 0))
}

// LastInsertID returns the row ID of the last INSERT.
func (c *Conn) LastInsertID() int64 { return sqlite3.Xsqlite3_last_insert_rowid(c.tls, c.handle) }

// check converts a result code to an error, or to nil on success.
func (c *Conn) check(rc int32) error {
	if rc == sqlite3.SQLITE_OK {
		return nil
	}
	return c.asError(rc)
}

// asError returns an Error for a result code, including the connection's error message.
func (c *Conn) asError(rc int32) error {
	text := libc.GoString(sqlite3.Xsqlite3_errstr(c.tls, rc))
	if c.handle != 0 {
		if more := libc.GoString(sqlite3.Xsqlite3_errmsg(c.tls, c.handle)); more != text {
			text += ": " + more
		}
	}
	return &Error{rc, fmt.Sprintf("%s (%d)", text, rc)}
}

// pointer converts an address in SQLite's memory. That memory is outside Go's heap: it
// does not move, and it stays while the statement that holds it is open.
func pointer(p uintptr) unsafe.Pointer { return *(*unsafe.Pointer)(unsafe.Pointer(&p)) }

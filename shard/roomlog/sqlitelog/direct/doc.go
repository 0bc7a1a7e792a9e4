// Package direct runs prepared SQLite statements without database/sql. For an append, that layer, the driver's checks
// and their copying would cost as much as SQLite's own work, especially when appends are rare and the code is no
// longer in the CPU caches. Start with stmt.go.
//
// The caller opens a Conn and prepares a Stmt once. For each execution it reserves space for the text parameters
// (Stmt.Reserve), binds every parameter, and calls Stmt.Run.
//
// The package has no knowledge of rooms and starts no goroutines. A Conn and its statements are not safe for
// concurrent use. Text is bound without a terminating zero, and SQLite does not copy it.
package direct

// Package failpoint lets a test stop, kill, delay or fail a process at a named point in the code. This is the only
// way to hit a window of microseconds on purpose. It is not for production: unless the program is built for Linux
// with the tag "failpoint", the calls cost nothing and the environment has no effect. The implementation is in on.go.
//
// The environment variable PX_FAILPOINTS arms failpoints. Its entries are separated by ';':
//
//	name=action[*n][@file]
//
// The actions are:
//
//	stop, kill   send SIGSTOP or SIGKILL to this process, once, at the n-th hit (by default the first)
//	delay:50ms   sleep at every hit; delay:50ms-500ms sleeps for a random time in that range
//	fail         fail at every hit, if the failpoint supports that (see Fails)
//
// With @file, hits count only while that file exists, so that a test can arm a failpoint late, and disarm delays and
// failures. stop and kill remove the file when they fire, and fire again once it is recreated. If a failpoint is
// listed more than once, its actions run in the listed order.
//
// Hit runs the actions in the calling goroutine. The package starts no goroutines.
//
// The storage packages define these failpoints:
//
//	roomlog.append.beforeBegin    an append is about to take the write lock
//	roomlog.append.inTx           the records are written but not committed
//	roomlog.append.afterCommit    the records are committed but not acknowledged
//	roomlog.append.refuse         before an append: fail with nothing stored
//	roomlog.append.lose           after an append: fail as if the outcome were unknown
//	roomlog.acquire.inTx          the owner record is changed but not committed
//	roomlog.acquire.afterCommit   the partition is acquired, but the shard does not know yet
//	roomlog.release.inTx          the release is written but not committed
//	roomlog.release.afterCommit   the partition is released, but sessions are not redirected yet
//	roomlog.beat.inWrite          half of a heartbeat is written
//
// A shard that sends a scheduled message defines these:
//
//	scheduled.beforeSending   the message is due, and can still be cancelled
//	scheduled.beforePost      the stage "sending" is stored
//	scheduled.afterPost       the message is stored in its room
//	scheduled.afterDelete     its note is deleted, but the stage "sent" is not stored
//
// The migration from SQLite to the embedded stores defines these:
//
//	migration.inCopy          a page of records is copied but not verified
//	migration.afterPass       a pass is complete, and the nodes still serve from SQLite
//	migration.beforeSwitch    the nodes have stopped and the last pass is complete
//	migration.afterSwitch     the switch is on disk, but no node uses the streams yet
//	migration.beforeRemoval   the SQLite files are verified but not removed
package failpoint

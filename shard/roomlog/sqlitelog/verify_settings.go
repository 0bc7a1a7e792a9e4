package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// The tables of rooms and settings have no checksums, and can get none while 0.13.0 may write to them. This file compares
// them with the records from which they were derived.

// CheckSettings implements roomlog.SettingsChecker.
func (l *Log) CheckSettings(ctx context.Context, partition int, room string) (roomlog.Corrections, error) {
	ctx = roomlog.WithStandIns(ctx)
	if l.settingsSeemRight(ctx, partition, room) {
		return roomlog.Corrections{}, nil
	}
	var replay roomlog.Replay
	for {
		corrections, isDone, err := l.continueReplay(ctx, partition, room, &replay)
		if isDone || err != nil {
			return corrections, err
		}
	}
}

// verifyTimeout limits how long verifySettings delays a partition. The scrub covers the rooms that this leaves out.
const verifyTimeout = time.Second

// verifySettings corrects the settings of a partition's rooms before this process first serves them. Damage usually appears
// at a start, when the kernel's cache is empty. The scrub retries and reports what fails here.
func (l *Log) verifySettings(partition int) {
	ctx, cancel := context.WithTimeout(context.Background(), verifyTimeout)
	defer cancel()
	for info, err := range roomlog.EachRoom(ctx, l, partition, "") {
		if err != nil {
			return
		}
		at, _, headErr := l.Head(ctx, partition, info.Name)
		corrections, err := l.CheckSettings(ctx, partition, info.Name)
		if headErr == nil && err == nil && !corrections.IsEmpty() {
			_ = l.correctSettings(partition, info.Name, at.Seq, corrections)
		}
	}
}

// settingsSeemRight is a shortcut that skips the room's messages, which are most of its records.
func (l *Log) settingsSeemRight(ctx context.Context, partition int, room string) bool {
	_, info, err := l.Head(ctx, partition, room)
	if err != nil {
		return false
	}
	var replay roomlog.Replay
	err = l.withDB(partition, func(db *pool) error {
		id, _, err := findRoom(ctx, db, room)
		if err != nil {
			return err
		}
		q := pageQuery{room: room, to: maxSeq, limit: math.MaxInt, maxBytes: 16 << 20, onlySettings: true}
		for isFull := true; isFull; {
			var page []roomlog.Record
			if page, isFull, err = q.run(ctx, db, id); err != nil {
				return err
			}
			for _, r := range page {
				q.from, r.Seq = r.Seq+1, replay.Next()
				replay.Add(&r)
			}
		}
		return nil
	})
	return err == nil && replay.Compare(info).IsEmpty()
}

// continueReplay adds a page of a room's records to replay. At the room's end, it returns the corrections.
func (l *Log) continueReplay(ctx context.Context, partition int, room string, replay *roomlog.Replay) (_ roomlog.Corrections, isDone bool, err error) {
	if replay.Next() == 0 {
		creation, err := l.Creation(ctx, partition, room)
		replay.Add(&creation)
		return roomlog.Corrections{}, false, err
	}
	// Head reads the settings before the position, so they match a replay that has already reached that position.
	at, info, err := l.Head(ctx, partition, room)
	if err == nil && at.Seq+1 == replay.Next() {
		return replay.Compare(info), true, nil
	}
	page, readErr := l.Read(ctx, partition, room, replay.Next(), scrubRecords, 1<<20)
	for i := range page {
		replay.Add(&page[i])
	}
	return roomlog.Corrections{}, len(page) == 0, errors.Join(err, readErr)
}

// correctSettings stores corrections, unless the room has a record after newest. It ends the partition's epoch, so that
// the owner, which may be another process, loads the room again.
func (l *Log) correctSettings(partition int, room string, newest uint64, corrections roomlog.Corrections) error {
	isCorrected := false
	known, err := l.fileOf(partition).ownerTx(true, func(ctx context.Context, c *sql.Conn) error {
		id, _, err := findRoom(ctx, c, room)
		if err != nil {
			return err
		}
		var hasChanged bool
		const query = "SELECT EXISTS (SELECT 1 FROM records WHERE key BETWEEN ? AND ?)"
		err = c.QueryRowContext(ctx, query, id<<roomShift|int64(newest+1), id<<roomShift|maxSeq).Scan(&hasChanged)
		if err != nil || hasChanged {
			return err
		}
		if corrections.Topic != nil {
			if _, err := c.ExecContext(ctx, "UPDATE rooms SET description = ? WHERE id = ?", *corrections.Topic, id); err != nil {
				return err
			}
		}
		if err := rewriteFacts(ctx, c, id, corrections.Facts); err != nil {
			return err
		}
		isCorrected = true
		_, err = c.ExecContext(ctx, "UPDATE owner SET epoch = epoch + 1, released = 1, next_name = '', next_addr = '', handover = NULL")
		return err
	})
	if err != nil {
		return l.writeError("correct the settings of a room in", partition, known, err)
	}
	if !isCorrected {
		return errRoomChanged
	}
	l.logger.Warn("a room's stored topic or settings were damaged, and px has restored them from its records: check the disk",
		"partition", partition, "room", comms.HidePrivateRooms(room))
	return nil
}

var errRoomChanged = errors.New("the room has changed meanwhile")

// rewriteFacts fills the whole table of settings again, because SQLite cannot find a row whose key is out of order.
func rewriteFacts(ctx context.Context, c *sql.Conn, roomID int64, corrected map[string]string) error {
	const reorder = createFacts + `;
		CREATE TEMP TABLE saved AS SELECT * FROM facts;
		DELETE FROM facts;
		INSERT OR IGNORE INTO facts SELECT * FROM saved;
		DROP TABLE saved`
	if _, err := c.ExecContext(ctx, reorder); err != nil {
		return fmt.Errorf("rewrite the settings: %w", err)
	}
	for key, value := range corrected {
		// Damage may have turned the key into a BLOB.
		_, err := c.ExecContext(ctx, "DELETE FROM facts WHERE room = ? AND CAST(key AS TEXT) = ?", roomID, key)
		if err == nil && value != "" {
			_, err = c.ExecContext(ctx, "INSERT INTO facts VALUES (?, ?, ?)", roomID, key, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

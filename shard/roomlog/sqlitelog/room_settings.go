package sqlitelog

import (
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// createFacts creates the table of room settings (facts). It is created on first use, so that older files need no
// migration.
const createFacts = "CREATE TABLE IF NOT EXISTS facts (room INTEGER NOT NULL, key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (room, key)) WITHOUT ROWID"

// setFact stores or removes a setting (fact) of the room with the given ID. This is rare, so the statements are
// prepared on each call.
func (w *writer) setFact(room int64, fact comms.Fact) error {
	if err := w.conn.Exec(createFacts); err != nil {
		return err
	}
	for _, key := range roomlog.ResetBy(fact) {
		if err := w.setFact(room, comms.Fact{Key: key}); err != nil {
			return err
		}
	}
	query := "INSERT OR REPLACE INTO facts VALUES (?, ?, ?)"
	if fact.Value == "" {
		query = "DELETE FROM facts WHERE room = ? AND key = ?"
	}
	set, err := w.conn.Prepare(query)
	if err != nil {
		return err
	}
	bound := []error{set.Reserve(len(fact.Key) + len(fact.Value)), set.BindInt(1, room), set.BindText(2, fact.Key)}
	if fact.Value != "" {
		bound = append(bound, set.BindText(3, fact.Value))
	}
	return errors.Join(runBound(set, bound...), set.Close())
}

// hasFacts reports whether the partition's file has the table of room settings, which is created on first use.
func (p *partitionFile) hasFacts(ctx context.Context, db *pool) (has bool, err error) {
	if p.factsSeen.Load() {
		return true, nil
	}
	err = db.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM sqlite_master WHERE name = 'facts')").Scan(&has)
	if has {
		p.factsSeen.Store(true)
	}
	return has, err
}

// addFacts reads the settings of rooms into their Facts fields. rooms must be sorted by name.
func (p *partitionFile) addFacts(ctx context.Context, db *pool, rooms []roomlog.RoomInfo) error {
	if len(rooms) == 0 {
		return nil
	}
	if has, err := p.hasFacts(ctx, db); err != nil || !has {
		return err
	}
	rows, err := db.QueryContext(ctx, "SELECT name, key, value FROM rooms CROSS JOIN facts ON room = id WHERE name BETWEEN ? AND ? ORDER BY name", rooms[0].Name, rooms[len(rooms)-1].Name)
	if err != nil {
		return err
	}
	defer rows.Close()
	for i := 0; rows.Next(); {
		var room string
		var fact comms.Fact
		if err := rows.Scan(&room, &fact.Key, &fact.Value); err != nil {
			return markUnscannable(err)
		}
		for i < len(rooms) && rooms[i].Name < room {
			i++
		}
		if i < len(rooms) && rooms[i].Name == room { // otherwise the room was created after the list was read
			rooms[i].Facts = roomlog.WithFact(rooms[i].Facts, fact)
		}
	}
	return rows.Err()
}

// checkFactsReadable returns an error if the table of settings may have lost rows.
func (p *partitionFile) checkFactsReadable(ctx context.Context, db *pool) error {
	if has, err := p.hasFacts(ctx, db); err != nil || !has {
		return err
	}
	var unreadable int
	const query = "SELECT count(*) FILTER (WHERE typeof(room) || typeof(key) || typeof(value) <> 'integertexttext' " +
		"OR instr(CAST(key || value AS BLOB), x'00')) FROM facts"
	if err := db.QueryRowContext(ctx, query).Scan(&unreadable); err != nil || unreadable == 0 {
		return err
	}
	return roomlog.ErrDamaged
}

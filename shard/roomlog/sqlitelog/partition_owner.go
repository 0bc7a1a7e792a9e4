package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

const selectOwner = "SELECT epoch, name, boot, addr, released, next_name, next_addr, handover FROM owner WHERE id = 1"

// rowQuerier is a *pool or a *sql.Conn.
type rowQuerier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

func readOwner(ctx context.Context, q rowQuerier) (o roomlog.Owner, err error) {
	err = q.QueryRowContext(ctx, selectOwner).Scan(&o.Epoch, &o.Name, &o.Boot, &o.Addr, &o.Released, &o.NextName, &o.NextAddr, &o.Handover)
	return o, err
}

// Owner reads a partition's owner record.
func (l *Log) Owner(ctx context.Context, partition int) (o roomlog.Owner, err error) {
	p, err := l.openFile(partition, false)
	if err != nil || p == nil {
		return roomlog.Owner{}, err
	}
	err = p.withDB(func(db *pool) error {
		return retryBusy(func() error { o, err = readOwner(ctx, db); return err })
	})
	switch {
	case err == nil:
		p.readBlocker.clear()
		return o, nil
	case isBusy(err):
		err = p.blockedError(&p.readBlocker)
	}
	return o, fmt.Errorf("read owner of partition %d: %w", partition, err)
}

// Acquire replaces the partition's owner record "from" with "to", under a new epoch. The write is synced, because an
// epoch must never be issued twice, even after a power failure.
func (l *Log) Acquire(_ context.Context, partition int, from, to roomlog.Owner) (roomlog.Owner, error) {
	p := l.fileOf(partition)
	p.inheritDoubt()
	p.verified.Do(func() { l.verifySettings(partition) }) // A correction ends the epoch, so the caller tries again.
	to.Epoch, to.Released, to.NextName, to.NextAddr, to.Handover = max(from.Epoch+1, to.Epoch), false, "", "", nil
	outcomeKnown, err := p.ownerTx(true, func(ctx context.Context, c *sql.Conn) error {
		now, err := readOwner(ctx, c)
		if err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		// Released is not compared at epoch 0: the file stores an unused partition as released, but callers pass the
		// zero Owner for it, in which Released is false.
		if now.Epoch != from.Epoch || now.Boot != from.Boot || now.Epoch != 0 && now.Released != from.Released {
			return fmt.Errorf("%w: epoch %d of %s", roomlog.ErrConflict, now.Epoch, now.Name)
		}
		_, err = c.ExecContext(ctx, "UPDATE owner SET epoch = ?, name = ?, boot = ?, addr = ?, released = 0, next_name = '', next_addr = '', handover = NULL WHERE id = 1",
			to.Epoch, to.Name, to.Boot, to.Addr)
		if err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		failpoint.Hit("roomlog.acquire.inTx")
		return nil
	})
	if err != nil {
		return roomlog.Owner{}, l.writeError("acquire", partition, outcomeKnown, err)
	}
	p.lostTail.Store(false)
	l.addToInventory(p) // The synced commit has made the schema durable, and no record precedes the first epoch.
	failpoint.Hit("roomlog.acquire.afterCommit")
	return to, nil
}

// Release gives the partition up if it is still held under epoch.
func (l *Log) Release(_ context.Context, partition int, epoch uint64, r roomlog.Release) error {
	p := l.fileOf(partition)
	outcomeKnown, err := p.ownerTx(false, func(ctx context.Context, c *sql.Conn) error {
		now, err := readOwner(ctx, c)
		if err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		if now.Epoch != epoch || now.Released {
			return fmt.Errorf("%w: epoch %d of %s", roomlog.ErrFenced, now.Epoch, now.Name)
		}
		if _, err = c.ExecContext(ctx, "UPDATE owner SET released = 1, next_name = ?, next_addr = ?, handover = ? WHERE id = 1", r.NextName, r.NextAddr, r.Handover); err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		failpoint.Hit("roomlog.release.inTx")
		return nil
	})
	if err == nil {
		failpoint.Hit("roomlog.release.afterCommit")
	}
	return l.writeError("release", partition, outcomeKnown, err)
}

// writeError wraps err so that it matches one of the errors of the roomlog contract. what and partition describe the
// operation. outcomeKnown is false if the transaction's outcome is unknown.
func (l *Log) writeError(what string, partition int, outcomeKnown bool, err error) error {
	switch {
	case err == nil:
		return nil
	case !outcomeKnown:
		err = fmt.Errorf("%w: %w", roomlog.ErrUnknown, err)
	case !isContractError(err):
		err = fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	if errors.Is(err, roomlog.ErrUnknown) || errors.Is(err, roomlog.ErrRefused) {
		l.invalidateProbe()
	}
	return fmt.Errorf("%s partition %d: %w", what, partition, err)
}

// isContractError reports whether err already wraps one of the errors of the roomlog contract.
func isContractError(err error) bool {
	for _, answer := range []error{roomlog.ErrFenced, roomlog.ErrRefused, roomlog.ErrUnknown, roomlog.ErrConflict, roomlog.ErrRoomExists, roomlog.ErrNoRoom} {
		if errors.Is(err, answer) {
			return true
		}
	}
	return false
}

package roomlog

import (
	"context"
	"fmt"

	"positivity-exchange/comms"
)

// A room's numbering cannot have gaps, so a message by px stands in for each record that damage has made unreadable.
// Readers get such stand-ins from a log that can read around damage. Code that copies a log must use Strictly instead,
// because the copy would hide the loss.

// LostText is the text of a stand-in.
const LostText = "(this message was lost, because storage was damaged)"

// StandIn returns the message that stands in for a lost record. It takes the room, epoch and time from near, a
// neighbouring record, because epochs and times must not decrease.
func StandIn(seq uint64, near *Record) Record {
	return Record{
		Room: near.Room, Seq: seq, Epoch: max(near.Epoch, 1), Kind: KindMessage, Own: true,
		User: comms.NoticeUser, ID: standInID(seq), Time: near.Time, Content: LostText,
	}
}

func standInID(seq uint64) string { return fmt.Sprint("lost-", seq) }

// IsStandIn reports whether the record takes the place of a lost one. That remains true after the stand-in was deleted, or
// was stored by an import or by px accept-loss.
func (r *Record) IsStandIn() bool { return r.User == comms.NoticeUser && r.ID == standInID(r.Seq) }

// IsDamaged reports whether the record is a stand-in for a row that is still damaged. It must not be stored or cached.
func (r *Record) IsDamaged() bool { return r.Remains != nil }

// Header returns the record whose author and ID count: the remains of a damaged record, and otherwise r.
func (r *Record) Header() *Record {
	if r.IsDamaged() {
		return r.Remains
	}
	return r
}

// DamageError returns the error that Strictly would have caused for a damaged record, and nil for any other.
func (r *Record) DamageError() error {
	if !r.IsDamaged() {
		return nil
	}
	return &GapError{Room: r.Room, From: r.Seq, To: r.Seq}
}

type strictKey struct{}

// Strictly returns a context whose reads return ErrDamaged instead of stand-ins.
func Strictly(ctx context.Context) context.Context { return context.WithValue(ctx, strictKey{}, true) }

// WithStandIns undoes Strictly.
func WithStandIns(ctx context.Context) context.Context {
	return context.WithValue(ctx, strictKey{}, false)
}

// IsStrict reports whether Strictly applies to a context.
func IsStrict(ctx context.Context) bool { return ctx.Value(strictKey{}) == true }

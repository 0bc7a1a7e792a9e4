// Package query reads from a cluster what takes several requests, or needs its response checked.
package query

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// ErrNoMessage means that a message does not exist, is deleted or has expired.
var ErrNoMessage = errors.New("the message does not exist")

// historyPage is how many records are requested at a time. Most callers need few.
const historyPage = 100

// Records returns a room's records from q.From on or, newest first, those below q.Before. q.Limit is the size of a page.
func Records(ctx context.Context, s HistoryReader, q comms.History) iter.Seq2[comms.Record, error] {
	return func(yield func(comms.Record, error) bool) {
		for q.Limit = cmp.Or(q.Limit, historyPage); ; {
			page, err := s.History(ctx, q)
			if err != nil {
				yield(comms.Record{}, err)
				return
			}
			if q.Before != 0 {
				slices.Reverse(page.Records)
			}
			for _, rec := range page.Records {
				if !yield(rec, nil) {
					return
				}
				if q.Before != 0 {
					q.Before = rec.Seq
				} else {
					q.From = rec.Seq + 1
				}
			}
			if !page.More || len(page.Records) == 0 {
				return
			}
		}
	}
}

// Matches returns the results of a search, newest first.
func Matches(ctx context.Context, s *client.Session, q comms.SearchRoom) iter.Seq2[comms.Record, error] {
	return func(yield func(comms.Record, error) bool) {
		for q.Before != 1 {
			page, err := s.Search(ctx, q)
			if err != nil {
				yield(comms.Record{}, err)
				return
			}
			for _, rec := range page.Records {
				if !yield(rec, nil) {
					return
				}
			}
			q.Before = max(page.From, 1)
		}
	}
}

// RepliesAfter returns the replies above q.After in the thread q.Thread, oldest first.
func RepliesAfter(ctx context.Context, s *client.Session, q comms.SearchRoom) iter.Seq2[comms.Record, error] {
	return func(yield func(comms.Record, error) bool) {
		for {
			replies, skipped, err := nextReplies(ctx, s, q)
			if err != nil {
				yield(comms.Record{}, err)
				return
			}
			for _, rec := range slices.Backward(replies) {
				if rec.Seq > q.After && !yield(rec, nil) {
					return
				}
			}
			if skipped == 0 {
				return
			}
			q.After = skipped - 1
		}
	}
}

// nextReplies returns at least the replies between q.After and skipped, newest first. Long ones take several requests.
func nextReplies(ctx context.Context, s *client.Session, q comms.SearchRoom) (replies []comms.Record, skipped uint64, err error) {
	for q.Before == 0 || (q.Before > q.After+1 && (skipped == 0 || len(replies) < q.Limit)) {
		page, err := s.Search(ctx, q)
		if err != nil {
			return nil, 0, err
		}
		replies, skipped = append(replies, page.Records...), cmp.Or(skipped, page.Skipped)
		q.Before = max(page.From, 1)
	}
	return replies, skipped, nil
}

// HistoryReader reads a page of a room's history, as a client.Session does.
type HistoryReader interface {
	History(context.Context, comms.History) (comms.HistoryPage, error)
}

// Record returns a record of any kind, or ErrNoMessage.
func Record(ctx context.Context, s HistoryReader, room string, seq uint64) (comms.Record, error) {
	page, err := s.History(ctx, comms.History{Room: room, From: max(seq, 1), Limit: 1})
	isMissing := len(page.Records) == 0 || page.Records[0].Seq != seq
	switch {
	case err != nil && refusal.Code(err) != comms.CodeBadRange:
		return comms.Record{}, err
	case isMissing:
		return comms.Record{}, ErrNoMessage
	}
	return page.Records[0], nil
}

// RoomLister requests one page of the list of public rooms, as client.Session.Rooms does.
type RoomLister func(context.Context, comms.ListRooms) (comms.RoomList, error)

// WithUsage returns a RoomLister that sets comms.ListRooms.Usage.
func WithUsage(list RoomLister) RoomLister {
	return func(ctx context.Context, q comms.ListRooms) (comms.RoomList, error) {
		q.Usage = true
		return list(ctx, q)
	}
}

// Rooms returns the public rooms whose names begin with prefix, sorted by name.
func Rooms(ctx context.Context, list RoomLister, prefix string) ([]comms.Room, error) {
	rooms, _, err := FirstRooms(ctx, list, prefix, math.MaxInt)
	return rooms, err
}

// FirstRooms is like Rooms, but requests no further page once it has enough rooms. It reports whether more exist.
func FirstRooms(ctx context.Context, list RoomLister, prefix string, enough int) (rooms []comms.Room, more bool, err error) {
	for q := (comms.ListRooms{Prefix: prefix}); len(rooms) < enough; {
		page, err := list(ctx, q)
		rooms, q.After = append(rooms, page.Rooms...), page.Next
		if err != nil || page.Next == "" {
			return rooms, false, err
		}
	}
	return rooms, true, nil
}

// PersonalFacts joins the user's personal room, unless it is already joined, and returns the account's settings.
func PersonalFacts(ctx context.Context, s *client.Session) ([]comms.Fact, error) {
	room := comms.PersonalRoom(s.User())
	if err := s.Join(ctx, room, nil); err != nil && refusal.Code(err) != comms.CodeJoined {
		return nil, err
	}
	return s.Facts(ctx, room)
}

// IsAnswered reports whether Record has found the record, or that the user cannot read it. Otherwise a retry may succeed.
func IsAnswered(err error) bool {
	isRefused := refusal.Is(err) && !comms.Retryable(refusal.Code(err))
	return err == nil || isRefused || errors.Is(err, ErrNoMessage)
}

// RoomsFor is Rooms for a session's user. An external user, who has no public rooms, gets the account's private rooms
// and conversations instead, with only their names.
func RoomsFor(ctx context.Context, s *client.Session, prefix string) (rooms []comms.Room, err error) {
	if !s.Server().External {
		return Rooms(ctx, s.Rooms, prefix)
	}
	facts, err := s.Facts(ctx, comms.PersonalRoom(s.User()))
	for _, name := range roomlist.Memberships(facts) {
		if !comms.IsPrivate(name) || !strings.HasPrefix(name, prefix) {
			continue
		}
		// The list keeps a room from which the user was removed while no client was running.
		switch _, err := s.History(ctx, comms.History{Room: name, From: 1, Limit: 1}); {
		case err == nil:
			rooms = append(rooms, comms.Room{Name: name})
		case !IsAnswered(err):
			return nil, err
		}
	}
	return rooms, err
}

// Unread repeats a request until each of its rooms has a complete result, which may consist of several. It omits the rooms
// that the user may not read.
func Unread(ctx context.Context, s *client.Session, q comms.ListUnread) (results []comms.RoomUnread, err error) {
	for pending := slices.Clone(q.Rooms); len(pending) > 0; {
		q.Room, q.Rooms = pending[0].Room, slices.Clone(pending[:min(len(pending), comms.MaxPage)])
		list, err := s.Unread(ctx, q)
		if !IsAnswered(err) {
			return results, err
		}
		if len(list.Rooms) == 0 {
			pending = pending[1:]
		}
		for _, found := range list.Rooms {
			if i := slices.IndexFunc(pending, func(asked comms.UnreadQuery) bool { return asked.Room == found.Room }); i >= 0 {
				pending[i].Ranges = pending[i].Ranges.Within(comms.Span{found.To + 1, found.Head})
				results = append(results, found)
			}
		}
		pending = slices.DeleteFunc(pending, func(asked comms.UnreadQuery) bool { return len(asked.Ranges) == 0 })
	}
	return results, nil
}

// Package query reads from a cluster what takes several requests, or needs its response checked.
package query

import (
	"context"
	"errors"
	"iter"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
)

// ErrNoMessage means that a message does not exist, is deleted or has expired.
var ErrNoMessage = errors.New("the message does not exist")

// historyPage is how many records are requested at a time. Most callers need few.
const historyPage = 100

// Records returns a room's records from q.From on or, newest first, those below q.Before.
func Records(ctx context.Context, s *client.Session, q comms.History) iter.Seq2[comms.Record, error] {
	return func(yield func(comms.Record, error) bool) {
		for q.Limit = historyPage; ; {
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

// Record returns a record of any kind.
func Record(ctx context.Context, s *client.Session, room string, seq uint64) (comms.Record, error) {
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

// PersonalFacts joins the user's personal room, unless it is already joined, and returns its facts (the account's
// settings).
func PersonalFacts(ctx context.Context, s *client.Session) ([]comms.Fact, error) {
	room := comms.PersonalRoom(s.User())
	err := s.Join(ctx, room, nil)
	if refused := (*client.RefusedError)(nil); err != nil && !(errors.As(err, &refused) && refused.Code == comms.CodeJoined) {
		return nil, err
	}
	return s.Facts(ctx, room)
}

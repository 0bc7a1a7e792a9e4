package botapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"strconv"
	"time"

	"positivity-exchange/client/bot"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

const (
	maxListed    = 1000    // posts in one response, and matches that a search can reach
	maxListBytes = 1 << 20 // of the posts in one response, as JSON
)

type messageSeq = iter.Seq2[bot.Message, error]

// listing holds the messages of one response in their form T. The first always fits, so that paging makes progress.
type listing[T any] struct {
	convert            func(bot.Message) (T, error)
	maxItems, maxBytes int

	items   []T
	encoded []json.RawMessage // the items as JSON
	next    *T                // the nearest item that does not fit, if any
}

// take lists the first messages that fit.
func (l *listing[T]) take(messages messageSeq) error {
	bytes := 0
	for m, err := range messages {
		var item T
		if err == nil {
			item, err = l.convert(m)
		}
		if err != nil {
			return err
		}
		encoded, _ := json.Marshal(item) // The types of this package cannot fail.
		if bytes += len(encoded); len(l.items) > 0 && (len(l.items) >= l.maxItems || bytes > l.maxBytes) {
			l.next = &item
			break
		}
		l.items, l.encoded = append(l.items, item), append(l.encoded, encoded)
	}
	return nil
}

// selected returns the messages that choose keeps, until it reports the end.
func selected(messages messageSeq, choose func(bot.Message) (keep, end bool)) messageSeq {
	return func(yield func(bot.Message, error) bool) {
		for m, err := range messages {
			if err != nil {
				yield(m, err)
				return
			}
			if keep, end := choose(m); end || (keep && !yield(m, nil)) {
				return
			}
		}
	}
}

type postList struct {
	Order     []string                   `json:"order"`
	Posts     map[string]json.RawMessage `json:"posts"`
	NextID    string                     `json:"next_post_id"`
	PrevID    string                     `json:"prev_post_id"`
	HasNext   bool                       `json:"has_next"`
	Truncated bool                       `json:"truncated,omitempty"` // maxListBytes has shortened the page
}

func newListing(size int, convert func(bot.Message) (post, error)) *listing[post] {
	return &listing[post]{convert: convert, maxItems: size, maxBytes: maxListBytes}
}

func postListOf(l *listing[post]) postList {
	list := postList{Order: []string{}, Posts: map[string]json.RawMessage{}, HasNext: l.next != nil}
	list.Truncated = list.HasNext && len(l.items) < l.maxItems
	for i, p := range l.items {
		list.Order, list.Posts[p.ID] = append(list.Order, p.ID), l.encoded[i]
	}
	return list
}

// thread returns the thread that contains a message, newest first. Unless before is 0, it begins below that number.
func (s *session) thread(ctx context.Context, of bot.Message, before uint64) messageSeq {
	return func(yield func(bot.Message, error) bool) {
		root := of.Seq
		for m, err := range s.Replies(ctx, of.Room, of.Seq, before) {
			if !yield(m, err) || err != nil {
				return
			}
			root = m.Thread
			before = m.Seq
		}
		m, err := s.Get(ctx, of.Room, root)
		if err == nil && m.Thread != 0 {
			m, err = s.Get(ctx, of.Room, m.Thread)
		}
		// A thread outlasts its first message.
		if before == 0 || (m.Seq < before && !errors.Is(err, bot.ErrNoMessage)) {
			yield(m, err)
		}
	}
}

// threadForwards is like thread, but oldest first. It begins above the number after.
func (s *session) threadForwards(ctx context.Context, of bot.Message, after uint64) messageSeq {
	return func(yield func(bot.Message, error) bool) {
		root, err := s.Root(ctx, of.Room, of.Seq)
		var first bot.Message
		if err == nil {
			first, err = s.Get(ctx, of.Room, root)
		}
		if err != nil && !errors.Is(err, bot.ErrNoMessage) { // A thread outlasts its first message.
			yield(first, err)
			return
		}
		if first.Seq <= after || yield(first, nil) {
			s.RepliesAfter(ctx, of.Room, of.Seq, after)(yield)
		}
	}
}

// getThread returns the requested post, followed by a page of the others in its thread.
func (q *request) getThread() (any, error) {
	query := q.URL.Query()
	size, sizeErr := strconv.ParseUint(cmp.Or(query.Get("perPage"), "0"), 10, 31)
	fromTime, timeErr := strconv.ParseInt(cmp.Or(query.Get("fromCreateAt"), "0"), 10, 64)
	sign, isDirection := map[string]int{"": -1, "up": -1, "down": 1}[query.Get("direction")]
	if sizeErr != nil || timeErr != nil || !isDirection {
		return nil, badRequest("perPage and fromCreateAt must be numbers, and direction must be up or down")
	}
	of, err := q.bot.locatePost(q.ctx, q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	from, err := q.bot.locateBound(q.ctx, of.Room, query.Get("fromPost"))
	if err != nil {
		return nil, err
	}
	messages := q.bot.thread(q.ctx, of, from.Seq)
	if sign > 0 {
		messages = q.bot.threadForwards(q.ctx, of, from.Seq)
	}
	convert := q.countingReplies(0)
	others := newListing(min(cmp.Or(int(size), maxListed), maxListed), convert)
	err = others.take(selected(messages, func(m bot.Message) (keep, end bool) {
		isAhead := from.Seq != 0 || fromTime == 0 || cmp.Compare(m.Time, fromTime) == sign
		return isAhead && m.Seq != of.Seq, false
	}))
	if err != nil {
		return nil, err
	}
	list := postListOf(others)
	requested, err := q.bot.Get(q.ctx, of.Room, of.Seq)
	if errors.Is(err, bot.ErrNoMessage) && (len(list.Order) > 0 || from.Seq != 0 || fromTime != 0) {
		return list, nil
	} else if err != nil {
		return nil, err
	}
	p, err := convert(requested)
	list.Order, list.Posts[p.ID] = slices.Insert(list.Order, 0, p.ID), json.RawMessage(jsonText(p))
	return list, err
}

func (q *request) listPosts() (any, error) {
	room, err := q.room()
	if err != nil {
		return nil, err
	}
	query, p := q.URL.Query(), q.page()
	before, beforeErr := q.bot.locateBound(q.ctx, room, query.Get("before"))
	after, afterErr := q.bot.locateBound(q.ctx, room, query.Get("after"))
	since, sinceErr := strconv.ParseInt(cmp.Or(query.Get("since"), "0"), 10, 64)
	messages := q.bot.Before(q.ctx, room, before.Seq)
	switch {
	case beforeErr != nil || afterErr != nil:
		return nil, cmp.Or(beforeErr, afterErr)
	case sinceErr != nil:
		return nil, badRequest("since must be a Unix time in milliseconds")
	case since > 0 && p.skip > 0: // The first page ignores per_page.
		return postListOf(newListing(0, nil)), nil
	case since > 0:
		p, after.Seq = page{size: maxListed}, 0
	case p.skip > 10*maxListed:
		return nil, badRequest("page reaches only %d posts; continue with before or after", 10*maxListed)
	case after.Seq != 0:
		messages = q.bot.After(q.ctx, room, after.Seq)
	}
	newer, older := cmp.Or(query.Get("before"), query.Get("after")), ""
	shown, read := newListing(p.size, q.countingReplies(p.size)), 0
	err = shown.take(selected(messages, func(m bot.Message) (keep, end bool) {
		end = since > 0 && m.Time <= since
		if m.Thread != 0 && q.isSet("collapsedThreads") {
			return false, end
		}
		read++
		if read == p.skip {
			newer = q.bot.idOf(m)
		}
		return read > p.skip, end
	}))
	if shown.next != nil {
		older = shown.next.ID
	}
	list := postListOf(shown)
	if after.Seq != 0 {
		slices.Reverse(list.Order)
		newer, older = older, newer
	}
	list.NextID, list.PrevID = newer, older
	return list, err
}

func (q *request) searchPosts() (any, error) {
	body, err := decode[struct {
		Terms   string `json:"terms"`
		Page    int    `json:"page"`
		PerPage int    `json:"per_page"`
		Offset  uint16 `json:"offset"`
	}](q)
	if err != nil {
		return nil, err
	}
	p := newPage(body.Page, body.PerPage)
	p.skip += int(body.Offset)
	matches, err := q.bot.search(q.ctx, body.Terms, p)
	if err != nil {
		return nil, err
	}
	found := newListing(p.size, func(m bot.Message) (post, error) { return q.bot.postObject(m), nil })
	err = found.take(matches)
	return postListOf(found), err
}

// search returns a page of matches and the next match, in the rooms that the query names with in:ROOM or else in all.
func (s *session) search(ctx context.Context, text string, p page) (messageSeq, error) {
	if p.skip >= maxListed {
		return nil, badRequest("a search reaches only its newest %d matches; continue with before:DATE", maxListed)
	}
	if limit := 8 * comms.MaxSearchText; len(text) > limit {
		return nil, badRequest("a search can have at most %d bytes", limit)
	}
	words := wordsearch.Parse(text, time.Now())
	if words.IsEmpty() {
		return nil, badRequest("the search needs a word or a filter")
	}
	rooms, err := s.searchedRooms(ctx, words.Rooms)
	if err != nil {
		return nil, err
	}
	return s.Matches(ctx, rooms, wordsearch.WithoutRooms(text), p.skip, p.size+1), nil
}

// searchedRooms returns the rooms that the values of in: filters name. Unlike the clients, it also accepts a channel's ID.
func (s *session) searchedRooms(ctx context.Context, filters []string) (rooms []string, err error) {
	if filters == nil {
		return s.ReadableRooms(ctx)
	}
	named, unknown, err := query.RoomsInFilters(ctx, s.Session, filters)
	if err != nil || slices.Contains(filters, wordsearch.AllRooms) {
		return named, err
	}
	for _, name := range append(named, unknown...) {
		room, err := s.roomOf(ctx, name)
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, room)
	}
	return rooms, nil
}

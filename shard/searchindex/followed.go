package searchindex

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// FollowedQuery describes what Followed looks for; see comms.SearchRoom.Followed.
type FollowedQuery struct {
	Reader   attention.Reader
	Choices  map[uint64]comms.ThreadChoice // by root
	Before   uint64                        // only threads whose newest reply is older; 0 means all
	Since    int64                         // the page ends with the first thread whose newest reply is older than this
	Limit    int
	Deadline time.Time
}

// Followed returns a page of the threads that a reader follows, by their newest reply. It may return ErrIndexing.
func (room Room) Followed(ctx context.Context, q FollowedQuery) (comms.SearchPage, error) {
	page := comms.SearchPage{Room: room.Name, Records: []comms.Record{}}
	threads, err := room.Threads(ctx, 1, room.Last, q.Deadline)
	if err != nil {
		return page, err
	}
	newest := func(root uint64) uint64 { return threads[root][len(threads[root])-1] }
	roots := slices.SortedFunc(maps.Keys(threads), func(a, b uint64) int { return cmp.Compare(newest(b), newest(a)) })
	records := recordReader{reader: reader{Room: room}, deadline: q.Deadline}
	for _, root := range roots {
		if q.Before != 0 && newest(root) >= q.Before {
			continue
		}
		isFull := len(page.Followed) >= q.Limit || page.Time < q.Since || time.Now().After(q.Deadline)
		if isFull && page.From != 0 {
			return page, nil
		}
		thread := comms.FollowedThread{Root: comms.Record{Seq: root}}
		following := q.Reader.Following(q.Choices[root])
		for _, seq := range append([]uint64{root}, threads[root]...) {
			rec, err := records.record(ctx, seq)
			if err != nil {
				return page, err
			}
			if to, _, _ := rec.Answer(); to.Seq == root && thread.Root.User == "" { // The root has expired.
				thread.Root.User = to.User
				following.Add(thread.Root)
			}
			following.Add(rec)
			switch {
			case rec.Seq == root:
				thread.Root = rec
			case rec.Content != "" && !slices.Contains(q.Reader.Ignored, rec.User):
				thread.Newest = rec
				thread.Replies++
			}
			page.From, page.Time = seq, rec.Time
		}
		if following.IsOn() && thread.Replies > 0 {
			page.Followed = append(page.Followed, thread)
		}
	}
	page.From = 1
	return page, nil
}

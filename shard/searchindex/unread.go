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

// maxUnreadRecords is how many records one call of Unread examines.
const maxUnreadRecords = 10_000

// partSearchRange is how many records before a part of a long message are searched for its first part.
const partSearchRange = 500

// UnreadQuery describes what Unread looks for; see comms.ListUnread.
type UnreadQuery struct {
	comms.UnreadQuery
	Reader       attention.Reader
	IsDirect     bool
	ThreadsSince int64
	MaxItems     int
	Deadline     time.Time
}

// Unread applies the attention rule to ranges of records. It reads only those, and the threads of the replies among
// them. It may return ErrIndexing.
func (room Room) Unread(ctx context.Context, q UnreadQuery) (comms.RoomUnread, error) {
	u := unreadScan{q: q, replies: map[uint64]comms.Record{}}
	u.recordReader = recordReader{reader: reader{Room: room}, deadline: q.Deadline}
	u.RoomUnread = comms.RoomUnread{Room: room.Name, To: room.Last, Head: room.Last}
	if err := u.scan(ctx); err != nil {
		return comms.RoomUnread{}, err
	}
	if err := u.addThreads(ctx); err != nil {
		return comms.RoomUnread{}, err
	}
	slices.SortFunc(u.Items, func(a, b comms.UnreadItem) int { return cmp.Compare(a.Seq, b.Seq) })
	if len(u.Items) > q.MaxItems {
		u.To, u.Items = u.Items[q.MaxItems].Seq-1, u.Items[:q.MaxItems]
	}
	u.News = u.News.Union().Within(comms.Span{1, u.To})
	return u.RoomUnread, nil
}

// unreadScan is the state of one call of Unread.
type unreadScan struct {
	recordReader
	comms.RoomUnread
	q       UnreadQuery
	replies map[uint64]comms.Record // the messages whose threads are needed, by sequence number
}

// scan examines the records in the query's ranges.
func (u *unreadScan) scan(ctx context.Context) error {
	examined := 0
	for _, span := range u.q.Ranges.Within(comms.Span{u.First, u.Last}) {
		for seq := span[0]; seq <= span[1]; seq++ {
			if examined == maxUnreadRecords || len(u.Items) > u.q.MaxItems {
				u.To = seq - 1
				return nil
			}
			examined++
			rec, err := u.record(ctx, seq)
			if err == nil && rec.Seq != 0 {
				err = u.examine(ctx, rec)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// examine adds what can be decided about a record without its thread.
func (u *unreadScan) examine(ctx context.Context, rec comms.Record) error {
	u.dropFiles(rec)
	if u.q.Reader.IsNews(rec, u.q.IsDirect) {
		u.News = append(u.News, comms.Span{rec.Seq, rec.Seq})
	}
	message := rec
	if seq := u.q.Reader.MentionedByEdit(rec); seq != 0 {
		var err error
		if message, err = u.record(ctx, seq); err != nil {
			return err
		}
	}
	reason := u.q.Reader.Reason(message, u.q.IsDirect)
	if message.Seq != rec.Seq && reason != comms.ReasonMention {
		return nil // A later edit has removed the mention again.
	}
	if reason != "" {
		first, err := u.firstPart(ctx, message)
		if err != nil {
			return err
		}
		item := attention.Item(message, reason)
		item.Seq, item.Message, item.Time = rec.Seq, first, rec.Time
		u.Items = append(u.Items, item)
		if _, _, isReply := message.Answer(); isReply || message.Fields.InThread() {
			u.replies[message.Seq] = message
		}
	} else if u.q.Reader.DependsOnThread(rec, u.q.ThreadsSince) {
		u.replies[rec.Seq] = rec
	}
	return nil
}

// dropFiles leaves rec as the only unread record of its message. A file whose own name mentions the user stays an item.
func (u *unreadScan) dropFiles(rec comms.Record) {
	files := rec.Fields.Files()
	if len(files) == 0 {
		return
	}
	u.News = slices.DeleteFunc(u.News, func(news comms.Span) bool { return slices.Contains(files, news[0]) })
	u.Items = slices.DeleteFunc(u.Items, func(item comms.UnreadItem) bool {
		return item.Reason != comms.ReasonMention && slices.Contains(files, item.Seq)
	})
	for _, seq := range files {
		if u.q.Reader.Reason(u.replies[seq], u.q.IsDirect) != comms.ReasonMention {
			delete(u.replies, seq)
		}
	}
}

// firstPart returns the first part of a long message, or the record itself if there is none nearby.
func (u *unreadScan) firstPart(ctx context.Context, rec comms.Record) (uint64, error) {
	part, isPart := comms.FindPart(rec.ID)
	if !isPart || part.Number == 1 {
		return rec.Seq, nil
	}
	first := comms.Part{Of: part.Of, Number: 1, Count: part.Count}.ID()
	for seq := rec.Seq - 1; seq >= max(u.First, 1) && rec.Seq-seq <= partSearchRange; seq-- {
		if earlier, err := u.record(ctx, seq); err != nil || earlier.ID == first && earlier.User == rec.User {
			return seq, err
		}
	}
	return rec.Seq, nil
}

// addThreads adds the replies that address the user as a follower, and the roots of the items.
func (u *unreadScan) addThreads(ctx context.Context) error {
	rootOf, err := u.threadsOf(ctx, slices.Collect(maps.Keys(u.replies)), u.q.Deadline)
	if err != nil {
		return err
	}
	for i, item := range u.Items {
		u.Items[i].Thread = rootOf[item.Message]
		if u.replies[item.Message].Fields.InThread() {
			u.Items[i].Root = rootOf[item.Message]
		}
	}
	for _, item := range u.Items {
		delete(u.replies, item.Seq)
	}
	choices, following := map[uint64]comms.ThreadChoice{}, map[uint64]*attention.Following{}
	for _, choice := range u.q.Threads {
		choices[choice.Root] = choice
	}
	for _, seq := range slices.Sorted(maps.Keys(rootOf)) {
		rec, err := u.record(ctx, seq)
		if err != nil {
			return err
		}
		if rec.Seq == 0 {
			continue
		}
		root := rootOf[seq]
		to, _, _ := rec.Answer()
		if following[root] == nil {
			following[root] = u.q.Reader.Following(choices[root])
			if to.Seq == root { // The root has expired, but its replies name its author.
				following[root].Add(comms.Record{Seq: root, User: to.User})
			}
		}
		isFollowed := following[root].Add(rec)
		isReplyToUser := to.User == u.q.Reader.User && to.Seq != root // The thread's input always replies to the root.
		isAsked := u.replies[seq].Seq != 0 && u.q.Ranges.Overlaps(seq, seq)
		if !isAsked || !isFollowed && !isReplyToUser {
			continue
		}
		item := attention.Item(rec, comms.ReasonThread)
		item.Thread = root
		if rec.Fields.InThread() {
			item.Root = root
		}
		u.Items = append(u.Items, item)
	}
	return nil
}

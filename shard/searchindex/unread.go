package searchindex

import (
	"context"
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
	OnlyMessages bool // a change of the reader's role is no item
	ThreadsSince int64
	MaxItems     int
	Deadline     time.Time

	// Level is the room's notification level. At attention.LevelAlways, every unread message is an item.
	Level string
	// LoadRooms, if set, supplies Reader.Rooms. Unread calls it only for a message that mentions a team.
	LoadRooms func() ([]string, error)
}

// Unread applies the attention rule to ranges of records. It reads only those, and the few messages that decide whether
// the user follows the threads of the replies among them. It may return ErrIndexing.
func (room Room) Unread(ctx context.Context, q UnreadQuery) (comms.RoomUnread, error) {
	u := unreadScan{q: q, choices: map[uint64]comms.ThreadChoice{}, following: map[uint64]*following{}}
	for _, choice := range q.Threads {
		u.choices[choice.Root] = choice
	}
	u.threads = room.threadReader(q.Deadline)
	defer u.threads.close()
	u.recordReader = recordReader{reader: reader{Room: room}, deadline: q.Deadline}
	u.RoomUnread = comms.RoomUnread{Room: room.Name, To: room.Last, Head: room.Last}
	if err := u.scan(ctx); err != nil {
		return comms.RoomUnread{}, err
	}
	if len(u.Items) > q.MaxItems {
		u.To, u.Items = u.Items[q.MaxItems].Seq-1, u.Items[:q.MaxItems]
	}
	u.News = u.News.Union().Within(comms.Span{1, u.To})
	return u.RoomUnread, nil
}

// FirstSince returns the first sequence number from first on whose record is not older than a time in Unix milliseconds, or
// else the one after the room's end. It assumes that times ascend. It may return ErrIndexing.
func (room Room) FirstSince(ctx context.Context, first uint64, since int64, deadline time.Time) (uint64, error) {
	r := recordReader{reader: reader{Room: room}, deadline: deadline}
	low, high := max(first, room.First), room.Last+1
	for probe := low; low < high; probe = low + (high-low)/2 { // Usually the first record is recent enough.
		r.loadSize = 0
		e, err := r.entry(ctx, probe)
		switch {
		case err != nil:
			return 0, err
		case e.Time >= since:
			high = probe
		default:
			low = probe + 1
		}
	}
	return low, nil
}

// unreadScan is the state of one call of Unread.
type unreadScan struct {
	recordReader
	comms.RoomUnread
	q         UnreadQuery
	threads   *threadReader
	choices   map[uint64]comms.ThreadChoice // by root
	following map[uint64]*following         // by root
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

// examine adds a record to the result if it is unread or addresses the user.
func (u *unreadScan) examine(ctx context.Context, rec comms.Record) (err error) {
	u.dropFiles(rec)
	if u.q.LoadRooms != nil && len(rec.Fields.Teams().All()) > 0 {
		if u.q.Reader.Rooms, err = u.q.LoadRooms(); err != nil {
			return err
		}
	}
	if u.q.Reader.IsNews(rec) {
		u.News = append(u.News, comms.Span{rec.Seq, rec.Seq})
	}
	message := rec
	if seq := u.q.Reader.MentionedByEdit(rec); seq != 0 {
		if message, err = u.record(ctx, seq); err != nil {
			return err
		}
	}
	if u.q.OnlyMessages && !u.q.Reader.Heeds(message) {
		return nil
	}
	reason := u.q.Reader.ReasonAt(u.q.Level, message, u.q.IsDirect)
	if message.Seq != rec.Seq && reason != comms.ReasonMention {
		return nil // A later edit has removed the mention again.
	}
	if (reason == "" || reason == comms.ReasonAlways) && u.q.Reader.DependsOnThread(rec, u.q.ThreadsSince) {
		isAddressed, err := u.addressesFollower(ctx, rec)
		if err != nil {
			return err
		}
		if isAddressed {
			reason = comms.ReasonThread
		}
	}
	if reason == "" {
		return nil
	}
	return u.addItem(ctx, rec, message, reason)
}

// addItem adds the item for rec, which is the message that addresses the user, or an edit of it.
func (u *unreadScan) addItem(ctx context.Context, rec, message comms.Record, reason string) (err error) {
	item := attention.Item(message, reason)
	item.Seq, item.Time = rec.Seq, rec.Time
	if item.Message, err = u.firstPart(ctx, message); err != nil {
		return err
	}
	if _, _, isReply := message.Answer(); isReply || message.Fields.InThread() {
		if item.Thread, err = u.threads.root(ctx, item.Message); err != nil {
			return err
		}
	}
	if message.Fields.InThread() {
		item.Root = item.Thread
	}
	u.Items = append(u.Items, item)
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

// addressesFollower reports whether a reply addresses the user through its thread. Pass the replies in ascending order.
func (u *unreadScan) addressesFollower(ctx context.Context, reply comms.Record) (bool, error) {
	root, err := u.threads.root(ctx, reply.Seq)
	if err != nil {
		return false, err
	}
	// The thread's input always replies to the root.
	if to, _, _ := reply.Answer(); to.User == u.q.Reader.User && to.Seq != root {
		return true, nil
	}
	if u.following[root] == nil {
		if u.following[root], err = u.threads.following(ctx, root, u.q.Reader, u.choices[root]); err != nil {
			return false, err
		}
	}
	return u.following[root].addresses(reply), nil
}

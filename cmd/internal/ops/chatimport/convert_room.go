package chatimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// maxPins is how many pinned messages shards allow in a room.
const maxPins = 50

// storedRoom is what a room has in storage.
type storedRoom struct {
	exists, closed bool              // before the import
	checkedHead    uint64            // newest record when the import was checked
	facts          map[string]string // settings, including those that the import has added
	pins           int
	newestMessage  int64 // Unix milliseconds, like the other times
	newestRecord   int64
	expiredUntil   int64  // retention has removed the imported messages up to this time
	active         int64  // time of the newest message, including those that the import has added
	lastImported   uint64 // the newest imported record
	lastOther      uint64 // the newest message before lastImported that was posted in px
	newPins        int    // pinned messages among those to import
}

// converter turns the messages of one room into records.
type converter struct {
	*Import
	room       *room
	batch      *batch
	prefix     string // of record IDs
	pinsToOmit int    // the oldest pins, which do not fit
	lastOther  uint64 // the room's newest message that was posted in px
	emoji      map[string]string
}

// convertRoom stores the messages that a room lacks, and counts them. If out is nil, it only counts.
func (i *Import) convertRoom(ctx context.Context, r *room, out *transfer.Appender) (err error) {
	r.counts = Counts{}
	if r.skipped {
		i.done += r.entries
		r.counts.skip(skipByPlan, int(r.entries))
		return nil
	}
	c := &converter{Import: i, room: r, prefix: i.export.Format + ".", emoji: map[string]string{}}
	if c.batch, err = i.newBatch(ctx, r.name, out); err != nil {
		return err
	}
	c.pinsToOmit = r.stored.pins + r.stored.newPins - maxPins
	if err := c.readStored(ctx); err != nil {
		return fmt.Errorf("cannot read the room for channel:%s: %w", r.line.ID, err)
	}
	if !c.batch.exists {
		c.createRoom()
	}
	c.changeRoles()
	step := "importing"
	if out == nil {
		step = "checking"
	}
	err = i.sorter.each(r.rows, func(m *source.Message, isRepeat bool) error {
		i.done++
		i.opts.Progress(step, i.done, i.sorter.added)
		if isRepeat {
			r.counts.skip(skipRepeated, 1)
			return nil
		}
		if err := c.convertMessage(ctx, m); err != nil {
			return err
		}
		return c.batch.flushIfFull(ctx)
	})
	if err == nil {
		err = c.batch.flush(ctx)
	}
	if err != nil {
		return fmt.Errorf("channel:%s: %w", r.line.ID, err)
	}
	if out == nil && i.export.Format == source.Slack {
		if err := i.sorter.keepLinkTargets(r.name); err != nil {
			return err
		}
	}
	if out == nil { // Only now is the number of pins known.
		omitted := min(max(0, r.stored.pins+r.stored.newPins-maxPins), r.counts.Pins)
		r.counts.Pins -= omitted
		r.counts.omit(omitPins, omitted)
	}
	if i.cluster.log != nil {
		i.cluster.log.CloseIdle(membership.Partition(r.name))
	}
	return nil
}

// readStored finds the imported messages in the room, and in the other rooms into which the channel was imported.
func (c *converter) readStored(ctx context.Context) error {
	b, s := c.batch, &c.room.stored
	*s = storedRoom{exists: b.exists, closed: b.info.IsClosed(), checkedHead: b.head, facts: b.info.Facts}
	for key := range s.facts {
		if (comms.Fact{Key: key}).PinnedMessage() != 0 {
			s.pins++
		}
	}
	if err := c.sorter.forgetStored(); err != nil {
		return err
	}
	if !c.room.isRecorded {
		if err := c.scan(ctx, importedRoom{name: c.room.name, headBefore: b.head}); err != nil {
			return err
		}
	}
	for _, earlier := range c.room.earlier {
		if err := c.scan(ctx, earlier); err != nil {
			return err
		}
	}
	return nil
}

// scan reads one room. Deleted messages keep their IDs, and so count as present.
func (c *converter) scan(ctx context.Context, room importedRoom) error {
	_, info, exists, err := c.cluster.head(ctx, room.name)
	if !exists {
		return err
	}
	s, isTarget := &c.room.stored, room.name == c.room.name
	for r, err := range roomlog.EachRecord(roomlog.Strictly(ctx), c.cluster.log, membership.Partition(room.name), room.name, 1) {
		if err != nil {
			return err
		}
		if r.Seq == info.First && info.First > room.headBefore+1 {
			s.expiredUntil = max(s.expiredUntil, r.Time)
		}
		isImported, isVisible := strings.HasPrefix(r.ID, c.prefix), r.IsMessage() && !r.IsDeleted()
		if isTarget {
			s.newestRecord = r.Time
		}
		if isTarget && isVisible {
			s.newestMessage, s.active = max(s.newestMessage, r.Time), r.Time
		}
		switch {
		case isTarget && isImported:
			s.lastImported, s.lastOther = r.Seq, c.lastOther
		case isTarget && isVisible:
			c.lastOther = r.Seq
		}
		if !isImported || !r.IsMessage() {
			continue
		}
		id, m := r.ID, storedMessage{author: r.User}
		if part, isPart := comms.FindPart(id); isPart {
			id = part.Of
		}
		if isTarget {
			m.seq = r.Seq
		}
		if err := c.sorter.rememberStored(renameProofID(id, r.User), m); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// add adds a record to the room.
func (c *converter) add(r roomlog.Record) {
	c.batch.add(r)
	c.room.stored.lastImported, c.room.stored.lastOther = c.batch.head, c.lastOther
}

// set adds a record that changes a room setting. A setting without a record would be missing from backups.
func (c *converter) set(author string, at int64, text string, fact comms.Fact) {
	c.add(roomlog.Record{
		Kind: roomlog.KindSet, User: author, Own: author != comms.NoticeUser, Time: at,
		ID: c.prefix + "setting-" + strconv.FormatUint(c.batch.head+1, 10), Content: roomlog.SetContent(text, fact),
	})
	c.room.stored.facts = roomlog.WithFact(c.room.stored.facts, fact)
}

// createRoom adds the room with all its roles. They are stored in one append, so a repeated import need not, and does
// not, add roles.
func (c *converter) createRoom() {
	r := c.room
	created := time.Now()
	if r.channel.Created.Year() > 2000 && r.channel.Created.Before(created) {
		created = r.channel.Created
	}
	for _, rows := range r.rows {
		if rows.oldest.Before(created) {
			created = rows.oldest
		}
	}
	at, isPrivate := created.UnixMilli(), comms.IsPrivate(r.name)
	creator, topic := cmp.Or(r.owners...), ""
	isNamed := r.channel.Access != source.Direct
	if isNamed {
		topic = cleanTopic(c.choices.withNames(r.channel.Topic))
	}
	c.batch.create(roomlog.Record{User: creator, Time: at, Content: topic})
	for _, owner := range r.owners {
		author, text := comms.NoticeUser, "made "+owner+" an owner of the room"
		if owner == creator {
			author, text = owner, roomlog.RoomCreatedText
		}
		c.set(author, at, text, comms.Fact{Key: comms.FactRole + owner, Value: comms.RoleOwner})
	}
	if title := r.title(); isNamed && title != "" {
		c.set(comms.NoticeUser, at, "set the title to "+title, comms.Fact{Key: comms.FactTitle, Value: title})
	}
	if !isPrivate && c.choices.isPrivateServer {
		text, fact := roomlog.PostersPin()
		c.set(comms.NoticeUser, at, text, fact)
	}
	if r.channel.Archived && isNamed {
		c.set(comms.NoticeUser, at, "archived the room", comms.Fact{Key: comms.FactArchived, Value: "yes"})
	}
	if !isPrivate || comms.RoomPeople(r.name) != nil {
		return
	}
	for _, member := range r.members {
		if !slices.Contains(r.owners, member) && !c.cluster.accounts.IsDeleted(member) {
			c.set(comms.NoticeUser, at, "added "+member, comms.Fact{Key: comms.FactRole + member, Value: comms.RoleMember})
		}
	}
}

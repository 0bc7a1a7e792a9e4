package chatimport

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// maxListedRooms leaves a user room to join more, because a session can be in at most 1,000.
const maxListedRooms = 900

// writeRoomLists adds the rooms to their members' room lists, and marks the imported messages as read. It also stores
// the job titles, which belong in the same personal rooms.
func (i *Import) writeRoomLists(ctx context.Context, out *transfer.Appender) error {
	rooms := slices.Clone(i.rooms)
	slices.SortStableFunc(rooms, func(a, b *room) int { return cmp.Compare(b.stored.active, a.stored.active) })
	byUser, jobs := map[string][]*room{}, i.jobTitles()
	for name := range jobs {
		byUser[name] = nil // The user may be in no room.
	}
	for _, r := range rooms {
		// Members could not find an archived private room again, because its name is secret.
		if r.skipped || r.stored.closed || r.channel.Archived && !comms.IsPrivate(r.name) {
			continue
		}
		for _, member := range r.members {
			if r.admits(member) {
				byUser[member] = append(byUser[member], r)
			}
		}
	}
	for n, name := range slices.Sorted(maps.Keys(byUser)) {
		i.opts.Progress("listing rooms", uint64(n), uint64(len(byUser)))
		b, err := i.newBatch(ctx, comms.PersonalRoom(name), out)
		if err != nil {
			return err
		}
		if b.info.IsClosed() || i.cluster.accounts.IsDeleted(name) {
			continue
		}
		now := time.Now().UnixMilli()
		changes := roomListChanges(b.info.Facts, byUser[name])
		if job, ok := jobs[name]; ok && !b.exists { // Otherwise the user may have changed or removed the title in px.
			changes = append(changes, job)
		}
		for _, fact := range changes {
			if !b.exists {
				b.create(roomlog.Record{Time: now})
			}
			content := roomlog.SetContent("changed the room list", fact)
			b.add(roomlog.Record{Kind: roomlog.KindSet, Own: true, User: name, ID: comms.NewSessionID(), Time: now, Content: content})
		}
		if err := b.flush(ctx); err != nil {
			return err
		}
	}
	return nil
}

// jobTitles returns the export's job titles that px allows, by username.
func (i *Import) jobTitles() map[string]comms.Fact {
	jobs := map[string]comms.Fact{}
	for id, from := range i.export.Users {
		job := comms.Fact{Key: profiletext.JobKey, Value: strings.Join(strings.Fields(from.Job), " ")}
		isValid := job.Value != "" && comms.CheckFact(job) == nil
		if u := i.choices.users[id]; isValid && u != nil && !u.merged {
			jobs[u.name] = job
		}
	}
	return jobs
}

// admits reports whether a user may join the room.
func (r *room) admits(user string) bool {
	role := r.stored.facts[comms.FactRole+user]
	if people := comms.RoomPeople(r.name); people != nil {
		return slices.Contains(people, user)
	}
	if comms.IsPrivate(r.name) {
		return role == comms.RoleOwner || role == comms.RoleMember
	}
	return role != comms.RoleBanned
}

// roomListChanges returns the entries to store in a personal room that has the given ones.
func roomListChanges(facts map[string]string, rooms []*room) (changes []comms.Fact) {
	marks, listed := comms.Marks{}, 0
	for key, value := range facts {
		if (comms.Fact{Key: key}).TellsRead() {
			stored, _ := comms.ParseMarks(value) // validated by the shard that stored it
			maps.Copy(marks, stored)
		} else if e := roomlist.Parse(comms.Fact{Key: key, Value: value}); e.IsListed && e.Fact().Key == key { // not an invitation
			listed++
		}
	}
	hasRead := false
	for _, r := range rooms {
		entry := roomlist.Entry{Room: r.name, IsListed: true, Place: listed + 1, After: r.stored.lastImported}.Fact()
		mark, wasIn := marks[r.name] // Leaving a private room removes its entry, but not its read position.
		read := comms.Mark{Read: r.stored.lastImported}
		if wasIn || facts[entry.Key] != "" || facts[comms.FactInvited+r.name] != "" {
			// Messages that were posted in px stay unread.
			if joinedAt := roomlist.Public(facts, r.name).After; r.stored.lastOther > joinedAt {
				read.Unseen = read.Unseen.Add(joinedAt+1, r.stored.lastOther)
			}
		} else if listed < maxListedRooms {
			changes = append(changes, entry)
			listed++
		} else {
			continue
		}
		if mark.Read < read.Read {
			marks[r.name], hasRead = mark.With(read), true
		}
	}
	for _, fact := range marks.Facts() {
		if hasRead && facts[fact.Key] != fact.Value {
			changes = append(changes, fact)
		}
	}
	return changes
}

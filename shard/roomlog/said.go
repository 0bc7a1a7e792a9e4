package roomlog

import (
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

const (
	saidFor   = 500 * time.Millisecond // how long FindSaid looks
	saidBytes = 128 << 10              // about so much content has what it returns
)

// Said is what a room has of a person.
type Said struct {
	Room    string       // accounts.Room stands for the entry of the person's name, which it leaves out
	Facts   []comms.Fact // about the person
	Records []Record     // of the person, oldest first
	Next    comms.Place  // where the search goes on
}

// FindSaid searches the rooms from a place on for what is stored of a person, until one of them has something or some time
// has passed. At the end, Next is behind the last of the partitions.
func FindSaid(ctx context.Context, log Log, partitions int, user string, from comms.Place) (found Said, err error) {
	found.Next = from
	until := time.Now().Add(saidFor)
	if from.Seq > 0 {
		err = found.read(ctx, log, user, until)
	}
	for err == nil && found.Room == "" && found.Next.Partition < partitions && time.Now().Before(until) {
		err = found.look(ctx, log, user, until)
	}
	return found, err
}

// look searches the rest of the partition at Next, up to a room that has something.
func (s *Said) look(ctx context.Context, log Log, user string, until time.Time) error {
	for room, err := range EachRoom(ctx, log, s.Next.Partition, s.Next.Room) {
		if err != nil {
			return err
		}
		s.Next.Room = room.Name
		if s.Facts = room.factsOf(user); len(s.Facts) > 0 || room.Name == accounts.Room {
			s.Room = room.Name
		}
		if !comms.IsPersonal(room.Name) && !room.IsClosed() { // the former has facts alone, the latter's text is deleted
			s.Next.Seq = 1
			if err = s.readDescriptions(ctx, log, &room, user); err == nil {
				err = s.read(ctx, log, user, until)
			}
		}
		if err != nil || s.Room != "" || time.Now().After(until) {
			return err
		}
	}
	s.Next = comms.Place{Partition: s.Next.Partition + 1}
	return nil
}

// readDescriptions reads the user's descriptions that are not among the room's records: the one with which the user has made
// the room, and the current topic if retention has removed its record.
func (s *Said) readDescriptions(ctx context.Context, log Log, room *RoomInfo, user string) error {
	made, isCreation, err := creationOf(ctx, log, s.Next.Partition, room.Name)
	if err == nil && isCreation && made.User == user && made.Kind == KindCreated && made.Content != "" {
		made.Kind = KindTopic
		s.Room, s.Records = room.Name, []Record{made}
	}
	if topic, removed := room.RemovedTopic(); removed && topic.User == user {
		s.Room, s.Records = room.Name, append(s.Records, topic)
	}
	return err
}

// read reads what the person has said in the room at Next, and goes on from there.
func (s *Said) read(ctx context.Context, log Log, user string, until time.Time) error {
	size := 0
	for r, err := range EachRecord(ctx, log, s.Next.Partition, s.Next.Room, s.Next.Seq) {
		if err != nil {
			return err
		}
		if r.User == user && !r.IsDeleted() {
			s.Room, s.Records = s.Next.Room, append(s.Records, *r)
			size += len(r.Content)
		}
		if s.Next.Seq = r.Seq + 1; size > saidBytes || len(s.Records) == comms.MaxPage || r.Seq%eachPage == 0 && time.Now().After(until) {
			return nil
		}
	}
	s.Next.Seq = 0
	return nil
}

// factsOf returns what the facts of a room say about a person, sorted by key: all in the person's own room, elsewhere a role
// or a ban. What other people's own rooms have stays theirs, such as whom they ignore.
func (i *RoomInfo) factsOf(user string) (facts []comms.Fact) {
	for _, key := range slices.Sorted(maps.Keys(i.Facts)) {
		if i.Name == comms.PersonalRoom(user) || key == comms.FactRole+user || key == comms.FactStatus+user || key == comms.FactUntil+user {
			facts = append(facts, comms.Fact{Key: key, Value: i.Facts[key]})
		}
	}
	return facts
}

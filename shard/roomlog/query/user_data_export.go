package query

import (
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

const (
	userDataTimeLimit  = 500 * time.Millisecond // time limit for one call of FindUserData
	userDataMaxBytes   = 128 << 10              // approximate limit on the content that one call returns
	userDataCheckEvery = 1000                   // number of records between checks of the time limit
)

// UserData is one page of the data that a room stores about a user.
type UserData struct {
	Room    string           // room name; for accounts.Room, the caller adds the user's account entry
	Facts   []comms.Fact     // room settings about the user, such as a role
	Records []roomlog.Record // the user's records, oldest first
	Next    comms.Place      // where the next call continues
}

// FindUserData scans rooms for a user's data, starting at from, until a room has some or the time limit expires. The scan
// is complete when Next.Partition equals partitions.
func FindUserData(ctx context.Context, log roomlog.Log, partitions int, user string, from comms.Place) (found UserData, err error) {
	found.Next = from
	deadline := time.Now().Add(userDataTimeLimit)
	if from.Seq > 0 {
		err = found.readRecords(ctx, log, user, deadline)
	}
	for err == nil && found.Room == "" && found.Next.Partition < partitions && time.Now().Before(deadline) {
		err = found.scanPartition(ctx, log, user, deadline)
	}
	return found, err
}

// scanPartition scans the remaining rooms of the partition that s.Next points to, and stops at the first room that
// has data about the user.
func (s *UserData) scanPartition(ctx context.Context, log roomlog.Log, user string, deadline time.Time) error {
	for room, err := range roomlog.EachRoom(ctx, log, s.Next.Partition, s.Next.Room) {
		if err != nil {
			return err
		}
		s.Next.Room = room.Name
		if s.Facts = factsAboutUser(&room, user); len(s.Facts) > 0 || room.Name == accounts.Room {
			s.Room = room.Name
		}
		isOthers := comms.IsPersonal(room.Name) && room.Name != comms.PersonalRoom(user)
		if !isOthers && !room.IsClosed() { // closed rooms hold no text
			s.Next.Seq = 1
			if err = s.readTopics(ctx, log, &room, user); err == nil {
				err = s.readRecords(ctx, log, user, deadline)
			}
		}
		if err != nil || s.Room != "" || time.Now().After(deadline) {
			return err
		}
	}
	s.Next = comms.Place{Partition: s.Next.Partition + 1}
	return nil
}

// readTopics reads the user's topics that are not among the room's records: the initial topic if the user created the
// room, and the current topic if retention has removed its record.
func (s *UserData) readTopics(ctx context.Context, log roomlog.Log, room *roomlog.RoomInfo, user string) error {
	made, isCreation, err := creationOf(ctx, log, s.Next.Partition, room.Name)
	if err == nil && isCreation && made.User == user && made.Kind == roomlog.KindCreated && made.Content != "" {
		made.Kind = roomlog.KindTopic
		s.Room, s.Records = room.Name, []roomlog.Record{made}
	}
	if topic, removed := room.RemovedTopic(); removed && topic.User == user {
		s.Room, s.Records = room.Name, append(s.Records, topic)
	}
	return err
}

// readRecords collects the user's records in the room that s.Next points to, and advances s.Next.
func (s *UserData) readRecords(ctx context.Context, log roomlog.Log, user string, deadline time.Time) error {
	size := 0
	for r, err := range roomlog.EachRecord(ctx, log, s.Next.Partition, s.Next.Room, s.Next.Seq) {
		if err != nil {
			return err
		}
		_, hasFile := r.FileKey()
		isSetting := comms.IsPersonal(s.Next.Room) && !hasFile // A file in a personal room is a profile picture.
		if r.Header().User == user && !r.IsDeleted() && !isSetting {
			s.Room, s.Records = s.Next.Room, append(s.Records, withoutQuote(*r))
			size += len(r.Content)
		}
		if s.Next.Seq = r.Seq + 1; size > userDataMaxBytes || len(s.Records) == comms.MaxPage || r.Seq%userDataCheckEvery == 0 && time.Now().After(deadline) {
			return nil
		}
	}
	s.Next.Seq = 0
	return nil
}

// withoutQuote cuts an abuse report before the other user's text. The reporter's reason cannot be told from that text,
// and is cut too.
func withoutQuote(r roomlog.Record) roomlog.Record {
	if isReportQuoting(&r, func(user string) bool { return user != r.User }) {
		r.Content = reportPrefix.FindString(r.Words()) + "…"
	}
	return r
}

// factsAboutUser returns a room's settings (facts) about a user, sorted by key: all settings of the user's personal room,
// and elsewhere the user's role or ban. Settings in other users' personal rooms, such as whom they ignore, belong to
// those users.
func factsAboutUser(room *roomlog.RoomInfo, user string) (facts []comms.Fact) {
	for _, key := range slices.Sorted(maps.Keys(room.Facts)) {
		if room.Name == comms.PersonalRoom(user) || key == comms.FactRole+user || key == comms.FactStatus+user || key == comms.FactUntil+user {
			facts = append(facts, comms.Fact{Key: key, Value: room.Facts[key]})
		}
	}
	return facts
}

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// An import writes one room after another, which hides most costs of age. This file writes a history as a team does: all
// rooms at once, with one append for each message.

const (
	agedRounds      = 100 // a history is written in rounds, in each of which all partitions advance
	agedUsers       = 100
	messagesPerRoom = 600 // on average
	// quietRooms is the number of rooms, and of conversations, that get one message per round at any size of the history.
	quietRooms = 15
	leaver     = "leaver" // the user who is deleted
)

func busyRoom(n int) string          { return fmt.Sprint("room-", n) }
func quietRoom(n int) string         { return fmt.Sprint("quiet-", n) }
func quietConversation(n int) string { return comms.Conversation(companyUser, fmt.Sprint("user", n)) }

// agedPartition writes the history of one partition.
type agedPartition struct {
	log    roomlog.Log
	id     int
	epoch  uint64
	random *rand.Rand
	words  *rand.Zipf
	rates  map[string]float64 // by room: messages per round
	rooms  []string
	heads  map[string]uint64
	time   int64
	edits  int // since the last erasure
}

// writeAgedHistory fills a log that no shard uses.
func writeAgedHistory(ctx context.Context, log roomlog.Log, messages int) error {
	partitions := planAgedHistory(log, messages)
	each := func(step func(*agedPartition, context.Context) error) error {
		var group errgroup.Group
		group.SetLimit(64)
		for _, p := range partitions {
			group.Go(func() error { return step(p, ctx) })
		}
		return group.Wait()
	}
	if err := each((*agedPartition).create); err != nil {
		return err
	}
	for range agedRounds {
		if err := each((*agedPartition).writeRound); err != nil {
			return err
		}
		for _, p := range partitions {
			if p.edits > 0 && log.Erase(ctx, p.id, p.epoch) == nil { // A lagging replica postpones the erasure.
				p.edits = 0
			}
		}
	}
	return each(func(p *agedPartition, ctx context.Context) error {
		return log.Release(ctx, p.id, p.epoch, roomlog.Release{})
	})
}

// planAgedHistory divides the messages among rooms as in a company: a tenth of the rooms are public, and have most of them.
func planAgedHistory(log roomlog.Log, messages int) map[int]*agedPartition {
	c := company{companySize: companySize{messages: messages}, counts: map[string]int{}}
	var rooms, conversations []string
	for n := range max(messages/messagesPerRoom/10, 1) {
		rooms = append(rooms, busyRoom(n))
	}
	for n := range min(9*len(rooms), agedUsers*(agedUsers/2-1)) {
		one, other := n%agedUsers, (n+1+n/agedUsers)%agedUsers
		conversations = append(conversations, comms.Conversation(fmt.Sprint("user", one), fmt.Sprint("user", other)))
	}
	c.addRooms(rooms, 0.6, 10)
	c.addRooms(conversations, 0.4, 20)
	for n := range quietRooms {
		c.all = append(c.all, quietRoom(n), quietConversation(n))
		c.counts[quietRoom(n)], c.counts[quietConversation(n)] = agedRounds, agedRounds
	}
	partitions := map[int]*agedPartition{}
	for _, room := range c.all {
		id := membership.Partition(room)
		if partitions[id] == nil {
			random := rand.New(rand.NewPCG(1, uint64(id)))
			partitions[id] = &agedPartition{
				log: log, id: id, random: random, words: rand.NewZipf(random, 1.1, 2, 50_000),
				rates: map[string]float64{}, heads: map[string]uint64{}, time: time.Now().AddDate(0, 0, -agedRounds).UnixMilli(),
			}
		}
		partitions[id].rooms = append(partitions[id].rooms, room)
		partitions[id].rates[room] = float64(c.counts[room]) / agedRounds
	}
	return partitions
}

// create acquires the partition and creates its rooms. companyUser owns the public ones.
func (p *agedPartition) create(ctx context.Context) error {
	was, err := p.log.Owner(ctx, p.id)
	if err != nil {
		return err
	}
	owner, err := p.log.Acquire(ctx, p.id, was, roomlog.Owner{Name: "filler", Boot: membership.NewBoot(), Addr: "127.0.0.1:1"})
	if err != nil {
		return err
	}
	p.epoch = owner.Epoch
	var records []roomlog.Record
	for _, room := range p.rooms {
		records = append(records, roomlog.Record{Room: room, Kind: roomlog.KindCreated, User: companyUser, Time: p.time})
		if !comms.IsPrivate(room) {
			role := comms.Fact{Key: comms.FactRole + companyUser, Value: comms.RoleOwner}
			records = append(records, p.next(room, roomlog.KindSet, companyUser, roomlog.SetContent(roomlog.RoomCreatedText, role)))
		}
	}
	return p.log.Append(ctx, p.id, p.epoch, records)
}

// next returns a room's next record.
func (p *agedPartition) next(room string, kind roomlog.Kind, user, content string) roomlog.Record {
	p.heads[room]++
	return roomlog.Record{
		Room: room, Seq: p.heads[room], Epoch: p.epoch, Kind: kind, Own: true, User: user, Time: p.time, Content: content,
		ID: fmt.Sprintf("%016x.1", p.random.Uint64()),
	}
}

func (p *agedPartition) writeRound(ctx context.Context) error {
	p.time += (24 * time.Hour).Milliseconds()
	var due []string
	for _, room := range p.rooms {
		due = append(due, slices.Repeat([]string{room}, int(p.rates[room]+p.random.Float64()))...)
	}
	p.random.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
	latest := map[string]roomlog.Record{}
	for _, room := range due {
		m := p.message(room, latest[room])
		latest[room] = m
		err := p.log.Append(ctx, p.id, p.epoch, []roomlog.Record{m})
		if change := p.change(m); err == nil && change != nil {
			err = p.log.Append(ctx, p.id, p.epoch, change)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// message returns a room's next message. A fifth of them reply to the previous one.
func (p *agedPartition) message(room string, previous roomlog.Record) roomlog.Record {
	words := make([]string, 5+p.random.IntN(25))
	for i := range words {
		words[i] = fmt.Sprintf("wo%x", p.words.Uint64())
	}
	user := fmt.Sprint("user", p.random.IntN(agedUsers))
	if people := comms.RoomPeople(room); people != nil {
		user = people[p.random.IntN(2)]
	} else if room == quietRoom(0) && p.heads[room]%5 == 0 {
		user, words[0] = leaver, companyRare
	}
	text := strings.Join(words, " ")
	if previous.Seq > 0 && p.random.IntN(5) == 0 {
		to := comms.Answer{User: previous.User, Seq: previous.Seq}
		return p.next(room, roomlog.KindAnswer, user, comms.JoinContent(to.Content(text), to.Fields()))
	}
	return p.next(room, roomlog.KindMessage, user, text)
}

// change returns the records of a reaction for one message in 20, and those of an edit for one in 1,000. Edits are
// rarer than in a real team, because erasing their former text would take most of the time.
func (p *agedPartition) change(m roomlog.Record) []roomlog.Record {
	switch n := p.random.IntN(1000); {
	case n == 0:
		p.edits++
		edit := p.next(m.Room, roomlog.KindSet, m.User, roomlog.SetContent("edited a message", comms.DeletionOf(m.Seq)))
		return []roomlog.Record{edit, m.WithText("edited " + m.Body())}
	case n <= 50:
		to := comms.Reaction{Seq: m.Seq, Emoji: "👍"}
		reaction := p.next(m.Room, roomlog.KindSet, m.User, roomlog.SetContent("reacted to a message", to.Fact()))
		changed, _ := m.WithReaction(to, m.User, true, reaction.Seq)
		return []roomlog.Record{reaction, changed}
	}
	return nil
}

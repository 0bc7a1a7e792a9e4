package roomlog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Deeds are what some people have done in a room since some time.
type Deeds struct {
	Room        string
	Said        []uint64         // sequences of messages and descriptions that are not deleted
	Made        bool             // they have made the room, and it has their first description
	Reactions   []comms.Reaction // to messages, as somebody else takes them back
	Invitations []comms.Fact     // that they have left in somebody's personal room, as they are taken away
	Roles       []comms.Fact     // that they have there, and bans, as they are taken away
	Alone       bool             // they have made the room, and nobody else has spoken there
}

// Undoing returns the facts that undo the deeds, but for Roles and Alone.
func (d *Deeds) Undoing() []comms.Fact {
	facts := slices.Clone(d.Invitations)
	for _, reaction := range d.Reactions {
		facts = append(facts, reaction.Fact())
	}
	slices.Sort(d.Said)
	for seqs := range slices.Chunk(d.Said, comms.MaxChanged) {
		facts = append(facts, comms.DeletionOf(seqs...))
	}
	if d.Made {
		facts = append(facts, comms.Fact{Key: comms.FactMade})
	}
	return facts
}

// FindDeeds calls found for each room of a partition in which those people have done something, or have a role. by reports
// whether a name is one of theirs. It reads the rooms from their ends back to since.
func FindDeeds(ctx context.Context, log Log, partition int, by func(user string) bool, since time.Time, found func(Deeds)) error {
	for room, err := range EachRoom(ctx, log, partition, "") {
		if err != nil {
			return err
		}
		if room.IsClosed() {
			continue
		}
		d := Deeds{Room: room.Name}
		d.findFacts(room.Facts, by)
		if !comms.IsPersonal(room.Name) {
			err = d.findRecords(ctx, log, partition, by, since)
		}
		if err != nil && !errors.Is(err, ErrNoRoom) {
			return err
		}
		if len(d.Undoing())+len(d.Roles) > 0 || d.Alone {
			found(d)
		}
	}
	return nil
}

// findFacts finds what facts of the room say about the people.
func (d *Deeds) findFacts(facts map[string]string, by func(user string) bool) {
	for key, value := range facts {
		user, isRole := strings.CutPrefix(key, comms.FactRole)
		if name, isStatus := strings.CutPrefix(key, comms.FactStatus); isStatus && facts[comms.FactRole+name] == "" {
			user, isRole = name, true // An older shard removed the role and left the status behind.
		}
		switch {
		case strings.HasPrefix(key, comms.FactInvited) && by(value):
			d.Invitations = append(d.Invitations, comms.Fact{Key: key})
		case isRole && by(user):
			d.Roles = append(d.Roles, comms.Fact{Key: comms.FactRole + user})
		}
	}
}

// findRecords finds what the people have said in the room, and how they have reacted.
func (d *Deeds) findRecords(ctx context.Context, log Log, partition int, by func(user string) bool, since time.Time) error {
	others, reacted := false, map[comms.Reaction]bool{}
	for r, err := range EachBack(ctx, log, partition, d.Room, comms.MaxSeq) {
		if err != nil {
			return err
		}
		if r.Time < since.UnixMilli() {
			return nil
		}
		if to, reacts := r.Reaction(); reacts {
			back := comms.Reaction{Seq: to.Seq, Emoji: to.Emoji, Back: true, Of: cmp.Or(to.Of, r.User)}
			if by(back.Of) && !reacted[back] && !to.Back { // else a later one, which came first, has taken it back
				d.Reactions = append(d.Reactions, back)
			}
			reacted[back] = true
		}
		_, isSaid := r.Text()
		switch theirs := by(r.User); {
		case !theirs:
			others = others || r.User != comms.NoticeUser && r.User != comms.OperatorUser
		case isSaid && !r.IsDeleted():
			d.Said = append(d.Said, r.Seq)
		}
	}
	made, err := log.Creation(ctx, partition, d.Room)
	if err == nil && by(made.User) && made.Time >= since.UnixMilli() {
		d.Made, d.Alone = made.Kind == KindCreated && made.Content != "", !others
	}
	return err
}

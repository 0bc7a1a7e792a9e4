package query

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/timeline"
	"positivity-exchange/shard/roomlog"
)

// UserActivity is the activity of a set of users in one room since a given time.
type UserActivity struct {
	Room            string
	Messages        []uint64         // sequences of the users' undeleted messages and topics
	HasInitialTopic bool             // one of the users created the room, and its initial topic is still stored
	Reactions       []comms.Reaction // requests that remove the selected users' reactions on their behalf
	Invitations     []comms.Fact     // setting changes that remove the users' invitations from a personal room
	Roles           []comms.Fact     // setting changes that remove the users' roles and bans
	SoleAuthor      bool             // the users created the room, and nobody else has posted in it
	Reports         []uint64         // sequences of abuse reports by others that quote the users' messages
	Unattributed    []uint64         // sequences of damaged records whose author is unknown

	// ReactionRecords are the sequences of the records that add or remove the users' reactions, and so contain the
	// emoji. Delete these records after applying Reactions, because removing a reaction adds another such record.
	ReactionRecords []uint64
}

// UndoFacts returns the state changes (facts) that undo the users' activity. They do not cover the fields Roles,
// SoleAuthor and ReactionRecords, which the caller must handle separately.
func (d *UserActivity) UndoFacts() []comms.Fact {
	facts := slices.Clone(d.Invitations)
	for _, reaction := range d.Reactions {
		facts = append(facts, reaction.Fact())
	}
	facts = append(facts, Deletions(slices.Concat(d.Messages, d.Reports))...)
	if d.HasInitialTopic {
		facts = append(facts, comms.Fact{Key: comms.FactMade})
	}
	return facts
}

// Deletions returns the state changes (facts) that delete the records with these sequences.
func Deletions(seqs []uint64) (facts []comms.Fact) {
	for some := range slices.Chunk(slices.Sorted(slices.Values(seqs)), comms.MaxChanged) {
		facts = append(facts, comms.DeletionOf(some...))
	}
	return facts
}

// FindUserActivity calls found for each room of a partition in which the users that isSelected accepts were active or
// have a role. It reads each room backwards until the time since.
func FindUserActivity(ctx context.Context, log roomlog.Log, partition int, isSelected func(user string) bool, since time.Time, found func(UserActivity)) error {
	for room, err := range roomlog.EachRoom(ctx, log, partition, "") {
		if err != nil {
			return err
		}
		if room.IsClosed() {
			continue
		}
		d := UserActivity{Room: room.Name}
		d.findFacts(room.Facts, isSelected)
		if !comms.IsPersonal(room.Name) {
			err = d.findRecords(ctx, log, partition, &room, isSelected, since)
		}
		if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
			return err
		}
		if len(d.UndoFacts())+len(d.Roles)+len(d.ReactionRecords)+len(d.Unattributed) > 0 || d.SoleAuthor {
			found(d)
		}
	}
	return nil
}

// findFacts collects the users' invitations and roles from the room's settings (facts).
func (d *UserActivity) findFacts(facts map[string]string, isSelected func(user string) bool) {
	for key, value := range facts {
		user, isRole := roles.UserOf(key)
		if name, isStatus := strings.CutPrefix(key, comms.FactStatus); isStatus && facts[comms.FactRole+name] == "" {
			user, isRole = name, true // an older version of px removed the role but left the status
		}
		switch {
		case strings.HasPrefix(key, comms.FactInvited) && isSelected(value):
			d.Invitations = append(d.Invitations, comms.Fact{Key: key})
		case isRole && isSelected(user):
			d.Roles = append(d.Roles, comms.Fact{Key: comms.FactRole + user})
		}
	}
}

// reportPrefix matches the beginning of a message sent by client.Session.Report. The reported user's text follows.
var reportPrefix = regexp.MustCompile(`^report: #\S+ \d+, (\S+): `)

// isReportQuoting reports whether r is an abuse report that quotes a message by a user whom isSelected accepts, or an
// abuse report that quotes such a report.
func isReportQuoting(r *roomlog.Record, isSelected func(user string) bool) bool {
	if !r.IsMessage() || len(comms.RoomPeople(r.Room)) != 2 {
		return false
	}
	for text := r.Words(); ; {
		match := reportPrefix.FindStringSubmatch(text)
		if match == nil || isSelected(match[1]) {
			return match != nil
		}
		text = text[len(match[0]):]
	}
}

// findRecords collects the users' messages and reactions in the room, and the reports that quote them.
func (d *UserActivity) findRecords(ctx context.Context, log roomlog.Log, partition int, room *roomlog.RoomInfo, isSelected func(user string) bool, since time.Time) error {
	recent := timeline.Recent[activityItem]{Since: since.UnixMilli()}
	others, topicHasRecord, readAll := false, false, true
	for r, err := range roomlog.EachRecordBackward(ctx, log, partition, d.Room, comms.MaxSeq) {
		if err != nil {
			return err
		}
		author := r.Header().User
		if r.IsDamaged() && author == "" {
			d.Unattributed = append(d.Unattributed, r.Seq)
		}
		isSystem := author == comms.NoticeUser || author == comms.OperatorUser
		others = others || !isSelected(author) && !isSystem
		topicHasRecord = topicHasRecord || r.Kind == roomlog.KindTopic && r.User != comms.NoticeUser && r.Content == room.Description
		if readAll = recent.Look(r.Time, activityIn(r, isSelected)...); !readAll {
			break
		}
	}
	if topic, removed := room.RemovedTopic(); readAll && removed && !topicHasRecord {
		recent.Look(topic.Time, activityIn(&topic, isSelected)...)
	}
	isCreator := false
	if readAll {
		made, isCreation, err := creationOf(ctx, log, partition, d.Room)
		if err != nil {
			return err
		}
		if isCreator = isCreation; isSelected(made.User) {
			recent.Look(made.Time, activityItem{hasText: made.Kind == roomlog.KindCreated && made.Content != ""})
		}
	}
	reacted := map[comms.Reaction]bool{}
	for _, found := range recent.Found {
		back := found.reaction
		back.Back = true
		switch {
		case found.seq == 0:
			d.HasInitialTopic, d.SoleAuthor = found.hasText, isCreator && !others
		case found.isReport:
			d.Reports = append(d.Reports, found.seq)
		case found.hasText:
			d.Messages = append(d.Messages, found.seq)
		default:
			if !reacted[back] && !found.reaction.Back { // skip reactions that the user has already removed
				d.Reactions = append(d.Reactions, back)
			}
			reacted[back], d.ReactionRecords = true, append(d.ReactionRecords, found.seq)
		}
	}
	return nil
}

// activityItem is a message, topic, abuse report or reaction that involves one of the selected users. It is added to
// the UserActivity if it is recent enough.
type activityItem struct {
	seq      uint64
	hasText  bool           // a message or topic by one of the users
	isReport bool           // a report that quotes one of the users
	reaction comms.Reaction // set if the record is a reaction; its Of field is never empty
}

// activityIn returns one item if the record is by or about one of the users, and nil otherwise.
func activityIn(r *roomlog.Record, isSelected func(user string) bool) []activityItem {
	if to, reacts := r.Reaction(); reacts {
		if to.Of = cmp.Or(to.Of, r.User); isSelected(to.Of) {
			return []activityItem{{seq: r.Seq, reaction: to}}
		}
		return nil
	}
	if _, hasText := r.Text(); hasText && !r.IsDeleted() && isSelected(r.Header().User) {
		return []activityItem{{seq: r.Seq, hasText: true}}
	}
	if isReportQuoting(r, isSelected) {
		return []activityItem{{seq: r.Seq, isReport: true}}
	}
	return nil
}

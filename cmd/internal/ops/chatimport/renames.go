package chatimport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// Mattermost's export has no IDs, so it identifies users and channels by names, which can change between two exports.
// The plan and the origins keep the first ID. This file finds the first ID of each user and channel from the messages
// that earlier imports stored, and from the plan's email addresses.

// subject is a user or channel. kind is plan.User or plan.Channel.
type subject struct{ kind, id string }

// firstIDs maps the subjects of an export to their IDs in the plan and the origins.
type firstIDs map[subject]string

func (f firstIDs) of(kind, id string) string { return cmp.Or(f[subject{kind, id}], id) }

// match is the possibility that a subject of the export has a first ID.
type match struct {
	subject
	first string
}

// The weights of the evidence for a match. Each outweighs the lighter ones together.
const (
	sameName = 1 << iota
	sameEmail
	sameMessage
)

// findFirstIDs returns the first IDs of a Mattermost export's users and channels.
func (i *Import) findFirstIDs(ctx context.Context, p *plan.Plan) (firstIDs, error) {
	scores := map[match]int{}
	if err := i.matchMessages(ctx, p, scores); err != nil {
		return nil, fmt.Errorf("cannot compare the export with the imported messages: %w", err)
	}
	byEmail := map[string][]string{}
	for id, u := range i.export.Users {
		byEmail[strings.ToLower(u.Email)] = append(byEmail[strings.ToLower(u.Email)], id)
		first := id
		for n := 2; hasOtherEmail(p, first, u); n++ {
			first = fmt.Sprint(id, "--", n)
		}
		scores[match{subject{plan.User, id}, first}] += sameName
	}
	for _, l := range p.Lines {
		if isEscaped := strings.Contains(l.ID, "%"); l.Kind == plan.User && l.Email != "" && !isEscaped {
			for _, id := range byEmail[strings.ToLower(l.Email)] {
				scores[match{subject{plan.User, id}, strings.ToLower(l.ID)}] += sameEmail
			}
		}
	}
	for id, channel := range i.export.Channels {
		if channel.Access != source.Direct {
			scores[match{subject{plan.Channel, id}, id}] += sameName
		}
	}
	return assignFirstIDs(i.export, scores), nil
}

// hasOtherEmail reports whether the plan's line for a first ID has another email address than the user.
func hasOtherEmail(p *plan.Plan, first string, u *source.User) bool {
	l := p.Find(plan.User, first)
	return l != nil && l.Email != "" && u.Email != "" && !strings.EqualFold(l.Email, u.Email)
}

// userDoubt returns the question about a new user who has the name of a user that the export lacks, or "". Only the
// operator can tell whether the name or the address has changed hands.
func (c *choices) userDoubt(u *source.User) string {
	old := c.plan.Find(plan.User, u.ID)
	if c.firstIDs == nil || old == nil {
		return ""
	}
	for s, first := range c.firstIDs {
		if s.kind == plan.User && first == u.ID {
			return ""
		}
	}
	return fmt.Sprintf("user:%s had the address %s: for the same user, set the px name to %s and the action to merge; "+
		"otherwise set the action to import", old.ID, old.Email, old.Name)
}

// channelDoubt returns the question about a new channel, or "". px has no messages by which to recognize a skipped
// channel, so any new one may be that under another name.
func (c *choices) channelDoubt() string {
	isSkipped := func(l *plan.Line) bool { return l.Kind == plan.Channel && l.Action.Verb == plan.Skip && l.Name != "" }
	if c.firstIDs == nil || !slices.ContainsFunc(c.plan.Lines, isSkipped) {
		return ""
	}
	return "this may be a skipped channel that was renamed: set the action to skip or import"
}

// assignFirstIDs accepts the best matches first, so that no two subjects share a first ID.
func assignFirstIDs(export *source.Export, scores map[match]int) firstIDs {
	found, taken := firstIDs{}, map[string]bool{}
	assign := func(s subject, first string) {
		if origin := originID(source.Mattermost, s.kind, first); found[s] == "" && !taken[origin] {
			found[s], taken[origin] = first, true
		}
	}
	// A newcomer may have the former name of another subject, and then gets a number.
	assignFree := func(s subject, first string) {
		assign(s, first)
		for n := 2; found[s] == ""; n++ {
			assign(s, fmt.Sprint(first, "--", n))
		}
	}
	matches := slices.SortedFunc(maps.Keys(scores), func(a, b match) int {
		return cmp.Or(scores[b]-scores[a], cmp.Compare(a.id, b.id), cmp.Compare(a.first, b.first))
	})
	for _, m := range matches {
		assign(m.subject, m.first)
	}
	for _, m := range matches {
		assignFree(m.subject, m.id)
	}
	for id, channel := range export.Channels {
		if channel.Access == source.Direct {
			var members []string
			for _, member := range channel.Members {
				members = append(members, found.of(plan.User, member))
			}
			assignFree(subject{plan.Channel, id}, source.MattermostConversationID(members))
		}
	}
	return found
}

// matchMessages adds to the scores of the author and the channel of each message that an earlier import has stored.
func (i *Import) matchMessages(ctx context.Context, p *plan.Plan, scores map[match]int) error {
	if len(i.cluster.rooms) == 0 {
		return nil
	}
	if err := i.sorter.indexTimes(); err != nil {
		return err
	}
	idOf := i.originIDs(p)
	usersOf := map[string][]string{} // first IDs by account
	for origin, account := range i.cluster.users {
		if first := idOf(plan.User, origin); first != "" {
			usersOf[account] = append(usersOf[account], first)
		}
	}
	for origin, rooms := range i.cluster.rooms {
		first := idOf(plan.Channel, origin)
		if first == "" {
			continue
		}
		for _, room := range rooms {
			err := i.eachStoredAgain(ctx, room.name, func(account, channel, author string) {
				if i.export.Channels[channel].Access != source.Direct {
					scores[match{subject{plan.Channel, channel}, first}] += sameMessage
				}
				for _, user := range usersOf[account] {
					scores[match{subject{plan.User, author}, user}] += sameMessage
				}
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// originIDs returns the inverse of originID, which returns "" for the origin of another format. An origin may have only
// the hash of an ID. Unless the plan or the export has that ID, the hash stands for it, and yields the same origin.
func (i *Import) originIDs(p *plan.Plan) func(kind, origin string) string {
	known := map[string]string{}
	for _, l := range p.Lines {
		known[originID(source.Mattermost, l.Kind, l.ID)] = l.ID
	}
	for id := range i.export.Users {
		known[originID(source.Mattermost, plan.User, id)] = id
	}
	for id := range i.export.Channels {
		known[originID(source.Mattermost, plan.Channel, id)] = id
	}
	return func(kind, origin string) string {
		if id, ok := strings.CutPrefix(origin, originPrefix+source.Mattermost+"."+kind+"."); ok {
			return cmp.Or(known[origin], id)
		}
		return ""
	}
}

// eachStoredAgain visits the messages of a room that the export has too. They have the same time and, unless they
// have changed, the same text up to the first mention or line break.
func (i *Import) eachStoredAgain(ctx context.Context, room string, visit func(account, channel, author string)) error {
	if _, _, exists, err := i.cluster.head(ctx, room); !exists {
		return err
	}
	partition := membership.Partition(room)
	defer i.cluster.log.CloseIdle(partition)
	lineBreak := func(string) string { return "\n" }
	for r, err := range roomlog.EachRecord(roomlog.Strictly(ctx), i.cluster.log, partition, room, 1) {
		if err != nil {
			return err
		}
		var at int64 // r.Time differs if the message was redated.
		if _, err := fmt.Sscanf(r.ID, source.Mattermost+".%d.", &at); err != nil || !r.IsMessage() {
			continue
		}
		err = i.sorter.eachAt(at, func(channel, author, text string, isEdited bool) {
			start, _, _ := strings.Cut(cleanText(source.ReplaceMentions(text, lineBreak, lineBreak)), "\n")
			if isEdited || r.Kind == roomlog.KindChanged || strings.Contains(r.Words(), start) {
				visit(r.User, channel, author)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// renameProofID returns a key for the message with a record ID and an account. For Mattermost, the account replaces
// the ID's hash of the names of the channel and the author.
func renameProofID(id, account string) string {
	if parts := strings.Split(id, "."); parts[0] == source.Mattermost && len(parts) == 4 {
		parts[2] = account
		return strings.Join(parts, " ")
	}
	return id
}

package chatimport

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/resources/textfile"
)

const (
	suffixLength = 8 // of a private room's name, after the "~"
	maxTitle     = comms.MaxRoomName - len("~") - suffixLength
	groupTitle   = "group"
)

// room is the room that a channel becomes.
type room struct {
	name    string
	channel *source.Channel
	line    *plan.Line
	rows    []*channelRows // several if merged users had conversations with the same user
	entries uint64
	owners  []string // of the channel; the first creates the room
	members []string // sorted

	skipped    bool
	undecided  bool           // the plan has yet to make the room public or private
	earlier    []importedRoom // where earlier imports stored the channel
	isRecorded bool           // earlier includes this room

	removed  []string // the users who lose their role in an existing room
	promoted []string // the members who then become its owners

	stored storedRoom
	counts Counts
}

// chooseRooms assigns a room to every channel. rows has the channels with messages.
func (c *choices) chooseRooms(rows map[string]*channelRows) (rooms []*room) {
	salt := c.chooseSalt()
	ids := slices.Sorted(maps.Keys(c.export.Channels))
	used := map[string]bool{}
	for _, l := range c.plan.Lines {
		used[l.Name] = used[l.Name] || l.Kind == plan.Channel
	}
	for _, id := range ids {
		for _, earlier := range c.cluster.rooms[c.origin(plan.Channel, id)] {
			used[comms.RoomTitle(earlier.name, "")] = true
		}
	}
	// Channels whose names need no change come first, so that "meetup-" does not take the name of "meetup".
	changes := map[string]int{}
	for id, channel := range c.export.Channels {
		name := displayname.Slug(channel.Name)
		changes[id], c.wantedRooms[name] = nameChange(channel.Name, name), true
	}
	slices.SortStableFunc(ids, func(a, b string) int { return changes[a] - changes[b] })
	byName := map[string]*room{}
	for _, id := range ids {
		r := &room{channel: c.export.Channels[id], earlier: c.cluster.rooms[c.origin(plan.Channel, id)]}
		if rows[id] != nil {
			r.rows, r.entries = []*channelRows{rows[id]}, rows[id].entries
		} else if r.channel.Access == source.Direct {
			continue
		}
		c.chooseRoom(r, salt, used)
		other := byName[r.name]
		switch {
		case r.skipped:
		case other == nil:
			byName[r.name] = r
		case r.channel.Access == source.Direct:
			other.rows, other.entries = append(other.rows, r.rows...), other.entries+r.entries
			continue
		default:
			ask(r.line, "channel:%s has the same name: choose another name, and remove the ? or set the action to import", other.line.ID)
		}
		if !r.skipped && !comms.IsPrivate(r.name) {
			c.publicRooms[id] = r.name
		}
		rooms = append(rooms, r)
	}
	return rooms
}

// chooseSalt returns the random value that keeps strangers from creating a private room before the import does.
func (c *choices) chooseSalt() string {
	l, _ := c.line(plan.Server, "random")
	l.Name = cmp.Or(l.Name, "x"+strings.ToLower(rand.Text()))
	l.Action, l.Note = plan.Action{Verb: plan.Keep}, "the names of private rooms derive from this value"
	return l.Name
}

// chooseRoom reads or adds a channel's line, and sets the room's name and users. used is the set of names that new lines
// must avoid.
func (c *choices) chooseRoom(r *room, salt string, used map[string]bool) {
	from := r.channel
	l, isNew := c.line(plan.Channel, from.ID)
	r.line, l.SourceName = l, from.Name
	c.chooseMembers(r)
	if isNew {
		c.fillNewLine(r, used)
	}
	if r.skipped = l.Action.Verb == plan.Skip && !l.Action.Undecided; r.skipped {
		return
	}
	if from.Access == source.Direct {
		c.chooseConversation(r, salt)
	} else {
		c.chooseNamedRoom(r, salt)
	}
	r.isRecorded = slices.ContainsFunc(r.earlier, func(e importedRoom) bool { return e.name == r.name })
}

// chooseMembers sets the members, and the default owners: the channel's admins, or in a private channel any active member.
func (c *choices) chooseMembers(r *room) {
	isPrivate, firstActive := r.channel.Access == source.Private, ""
	for _, id := range r.channel.Members {
		u := c.users[id]
		if u == nil || u.deleted && r.channel.Access != source.Direct {
			continue
		}
		r.members = append(r.members, u.name)
		if firstActive == "" && u.canOwn() {
			firstActive = u.name
		}
	}
	slices.Sort(r.members)
	r.members = slices.Compact(r.members)
	for _, id := range r.channel.Admins {
		u := c.users[id]
		if u != nil && u.canOwn() && (!isPrivate || slices.Contains(r.members, u.name)) && !slices.Contains(r.owners, u.name) {
			r.owners = append(r.owners, u.name)
		}
	}
	if isPrivate && r.owners == nil && firstActive != "" {
		r.owners = []string{firstActive}
	}
}

// fillNewLine sets the default name and action. They follow an earlier import, whose plan may have been lost.
func (c *choices) fillNewLine(r *room, used map[string]bool) {
	from, l := r.channel, r.line
	l.Action.Verb = plan.Import
	switch {
	case from.Access == source.Direct:
	case len(r.earlier) > 0:
		l.Name = comms.RoomTitle(r.earlier[len(r.earlier)-1].name, "")
	default:
		l.Name = numbered(cmp.Or(displayname.Slug(from.Name), displayname.Slug(from.ID), "room"), maxTitle, c.wantedRooms, func(name string) bool {
			return !used[name] && (name != groupTitle || from.Access == source.Public)
		})
		used[l.Name] = true
		l.Action.Undecided = c.channelDoubt() != ""
	}
}

// title returns the channel's title or name as a valid comms.FactTitle. It returns "" if the room's name is the same, or
// if the plan has replaced a name that px could have kept.
func (r *room) title() string {
	title := strings.Map(func(c rune) rune {
		if unicode.Is(unicode.Bidi_Control, c) {
			return -1
		}
		return c
	}, cleanTopic(cmp.Or(r.channel.Title, r.channel.Name)))
	title = textfile.Shorten(strings.TrimLeft(title, "#@[ "), comms.MaxTitle, "…")
	isValid := comms.CheckFact(comms.Fact{Key: comms.FactTitle, Value: title}) == nil
	if !isValid || title == displayname.Slug(r.channel.Name) {
		return ""
	}
	return title
}

// chooseConversation names the room of a direct or group conversation.
func (c *choices) chooseConversation(r *room, salt string) {
	l := r.line
	l.SourceName, l.Note, r.owners = strings.Join(r.members, ", "), "direct messages", nil
	if r.name = c.privateName(r, groupTitle, salt); len(r.members) == 2 {
		r.name = comms.Conversation(r.members[0], r.members[1])
	}
	if len(r.earlier) > 0 { // The members of a group may have changed since.
		r.name = r.earlier[0].name
	}
	if l.Action.Undecided || l.Name != "" || l.Action.Verb == plan.Public || l.Action.Verb == plan.Private {
		ask(l, "direct messages keep their members and have no name: leave the name empty, and set the action to import or skip")
	}
}

// chooseNamedRoom names the room of a channel, and decides whether it is private.
func (c *choices) chooseNamedRoom(r *room, salt string) {
	from, l := r.channel, r.line
	isPrivate, isDecided := from.Access != source.Public, from.Access != source.Unknown
	if n := len(r.earlier); n > 0 && comms.RoomTitle(r.earlier[n-1].name, "") == l.Name {
		isPrivate = comms.IsPrivate(r.earlier[n-1].name)
		isDecided = isPrivate || from.Access != source.Private // The channel may have become private since.
	}
	if l.Action.Verb == plan.Public || l.Action.Verb == plan.Private {
		isPrivate, isDecided = l.Action.Verb == plan.Private, true
	}
	if r.name = l.Name; isPrivate {
		r.name, l.Note = c.privateName(r, l.Name, salt), "private"
	}
	if from.Archived {
		l.Note = strings.TrimSpace(l.Note + " archived")
	}
	if from.Access == source.Unknown && isPrivate { // Having posted once does not show that a user may still read.
		r.members = nil
	}
	if l.Action.Verb == plan.Private {
		isOwner := func(name string) bool { return name == l.Action.Owner }
		r.members = append(slices.DeleteFunc(r.members, isOwner), l.Action.Owner)
		isOmitted := func(name string) bool { return isOwner(name) || !slices.Contains(r.members, name) }
		r.owners = slices.Insert(slices.DeleteFunc(r.owners, isOmitted), 0, l.Action.Owner)
		slices.Sort(r.members)
	}
	switch {
	case comms.IsPrivate(l.Name) || comms.CheckRoomName(r.name) != nil:
		ask(l, "a room name has 1 to %d of the characters a-z, 0-9 and -: correct it, and set the action again", maxTitle)
		r.name = c.privateName(r, "room", salt)
	case !isDecided && from.Access == source.Private:
		ask(l, "the channel is private, but was imported into a public room: set the action to private:OWNER to put its new "+
			"messages in a private room, to public, or to skip")
	case !isDecided:
		r.undecided = true
		ask(l, "the export does not show who could read this channel: set the action to public, private:OWNER or skip")
	case l.Action.Verb == plan.Private && !c.canOwn(l.Action.Owner) && len(r.earlier) == 0:
		ask(l, "the owner %s is not the px name of an active user: set the action to private:OWNER", l.Action.Owner)
	case l.Action.Undecided:
		l.Note = cmp.Or(c.channelDoubt(), "set the action to import, public, private:OWNER or skip")
	}
}

// canOwn reports whether name is, or is about to be, an account that is neither blocked nor external.
func (c *choices) canOwn(name string) bool {
	if c.cluster.accounts.Claimed(name) {
		return !c.cluster.accounts.IsBlocked(name) && !c.cluster.accounts.IsExternal(name)
	}
	return slices.ContainsFunc(c.newUsers, func(u *user) bool { return u.name == name && u.canOwn() })
}

// privateName returns the name of the channel's private room with a title.
func (c *choices) privateName(r *room, title, salt string) string {
	for _, earlier := range r.earlier {
		if strings.HasPrefix(earlier.name, title+"~") {
			return earlier.name
		}
	}
	sum := sha256.Sum256([]byte(salt + "\n" + c.export.Format + "\n" + c.firstIDs.of(plan.Channel, r.channel.ID)))
	return title + "~" + strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:suffixLength])
}

// checkRoom asks the questions that depend on the room's content, once its messages have been converted.
func (c *choices) checkRoom(r *room) {
	others := "choose another name"
	if r.channel.Access == source.Direct {
		others = "skip them"
	}
	switch {
	case r.skipped || !r.stored.exists:
	case !r.isRecorded && r.stored.closed:
		ask(r.line, "the room is closed: %s", others)
	case !r.isRecorded && strings.Contains(r.name, "~"):
		ask(r.line, "the private room exists, but this import did not create it: remove the line server:random, and set the action again")
	case r.counts.Redated > 0 && (!r.line.Action.Redate || r.line.Action.Undecided):
		ask(r.line, "the room's newest message, of %[2]s, is newer than %[1]d of the messages: replace the ? with redate to store them "+
			"at that time, or %[3]s", r.counts.Redated, time.UnixMilli(r.stored.newestMessage).UTC().Format(time.DateOnly), others)
	}
	if r.skipped || !comms.IsPrivate(r.name) {
		return
	}
	listsReaders := r.channel.Access == source.Private || r.channel.Access == source.Direct
	if listsReaders && r.isRecorded && r.counts.Imported > 0 {
		c.chooseRemovals(r)
	}
	if r.channel.Access != source.Direct {
		r.noteOwners()
	}
}

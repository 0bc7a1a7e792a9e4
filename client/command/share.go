package command

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

const (
	shareUsage = "usage: /share [#NUMBER] #ROOM [COMMENT] or /share [#NUMBER] NAME [COMMENT]"
	// webURLTimeout is short, because codes and links to messages are useful without the URL.
	webURLTimeout = 2 * time.Second
)

// cutPlace splits the destination of /share from the comment.
func cutPlace(text string) (place, comment string) {
	end := strings.IndexAny(text+" ", " \n")
	return text[:end], strings.TrimSpace(text[end:])
}

// shareRoom returns the room that #ROOM or @USERNAME names, or why the user cannot share a message there.
func shareRoom(st state.State, place string) (room, refused string) {
	if name, isRoom := strings.CutPrefix(strings.ToLower(place), "#"); isRoom && name != "" {
		room, err := st.FindRoom(name)
		if err != nil {
			return "", err.Error()
		}
		if r := st.Room(room); r == nil || r.Place == 0 || r.Parted {
			return "", st.NotIn(room)
		}
		return room, ""
	}
	user := state.NormalizeUser(place)
	if !strings.HasPrefix(place, "@") || user == st.User || comms.CheckOwnName(user) != nil {
		return "", shareUsage
	}
	return comms.Conversation(st.User, user), ""
}

// resolveShare makes the message and the destination of /share explicit.
func (r Resolver) resolveShare(line syntax.Parsed, sight pending.Sight) pending.Intent {
	seq, text := syntax.CutNumber(line.Args)
	source := r.withImpliedMessage(line, sight)
	if seq != 0 {
		source = r.withMessage(line, seq, text, sight)
	}
	if source.Seq == 0 || text == "" {
		return source
	}
	if text[0] != '#' {
		rest := func(m state.UserMatch) string { return "@" + m.User + " " + strings.TrimSpace(m.Rest) }
		m, undecided := r.resolveName(text, true, func(m state.UserMatch) string { return explicit("share", source.Seq, rest(m)) })
		if m.User == "" {
			return undecided
		}
		text = rest(m)
	}
	place, comment := cutPlace(text)
	if lookup := r.lookupForRoom(place, comment); place[0] == '#' && lookup.IsNeeded() {
		return pending.Intent{Lookup: lookup}
	}
	if _, err := r.State.FindRoom(place); place[0] == '#' && err == nil {
		share := func(reading roomReading) pending.Intent { return r.shareWith(source, "#"+reading.room, reading.text) }
		switch readings := roomReadings(r.State, place, comment); {
		case r.isInDoubt(place, readings):
			return askWhichRoom(r.State, readings, share)
		case len(readings) == 1 && readings[0].text != comment:
			return share(readings[0])
		}
	}
	return r.shareWith(source, place, comment)
}

// shareWith completes the description of /share, given that of its message. place is #ROOM or @USERNAME.
func (r Resolver) shareWith(source pending.Intent, place, comment string) pending.Intent {
	room, refused := shareRoom(r.State, place)
	if refused != "" {
		return refusal("%s", refused)
	}
	if _, isLookedUp := r.State.Lookups[pending.LookUpWeb.Of("")]; r.State.Web == "" && !isLookedUp && !r.IsOffline {
		return pending.Intent{Lookup: pending.LookUpWeb.Of("")}
	}
	// The destination comes first, because a narrow screen cuts the description.
	does := "Share with " + r.fullName(state.NormalizeUser(place))
	if place[0] == '#' {
		does, place = "Share in "+r.State.MarkedLabel(room), "#"+room
	}
	source.Does = does + privacyNote(r.State, room) + ":" + strings.TrimPrefix(source.Does, "Share")
	source.Line = explicit("share", source.Seq, place+" "+comment)
	return source
}

// privacyNote returns a warning if some readers of a room may be unable to read the active one.
func privacyNote(st state.State, room string) string {
	if !comms.IsPrivate(st.Active) || room == st.Active {
		return ""
	}
	return " (private source, no preview for others)"
}

// FetchWebURL asks a router for the URL of the web client. It returns "" if there is none, or if the request fails.
func FetchWebURL(ctx context.Context, s *client.Session) string {
	if server := s.Server(); server.External {
		return server.Web
	}
	ctx, cancel := context.WithTimeout(ctx, webURLTimeout)
	defer cancel()
	report, _ := s.Status(ctx)
	return textio.OneLine(report.Web)
}

// runShare implements /share, which posts a comment and a link. The active room stays open.
func runShare(s Program, args string) bool {
	st := s.State()
	seq, text := syntax.CutNumber(args)
	place, comment := cutPlace(text)
	room, refused := shareRoom(st, place)
	if l, isLoaded := st.Current().MessageOf(seq); seq == 0 {
		refused = shareUsage
	} else if isLoaded && !l.IsMessage() {
		refused = "not shared: that message was deleted, or is a change to the room"
	}
	if refused != "" {
		s.Say("%s", refused)
		return false
	}
	record := newMessage(room, comment)
	record.Content = strings.TrimSpace(record.Content + "\n" + linktext.Permalink(st.Web, st.Active, seq))
	if !s.Share(record) {
		return false
	}
	if s.State().Room(room).Posting.Refusal == "" { // Otherwise the shard is about to reject the record.
		s.Say("link sent to %s%s", st.Label(room), privacyNote(st, room))
	}
	return true
}

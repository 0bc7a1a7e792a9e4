package web

import (
	"slices"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// linkPreview is the data of the template "link-preview". It depends on the reader's access, so a row that has one never
// enters the rowCache.
type linkPreview struct {
	roomLink
	Seq                uint64
	Face               face
	Author, When, Text string
	Guest              bool
}

func (s *session) linkPreviews(l state.Line) (previews []linkPreview) {
	for _, p := range s.st.PreviewsOf(l) {
		linked := state.Line{Record: p.Record}
		previews = append(previews, linkPreview{
			roomLink: s.roomLink(p.Room), Seq: p.Seq, Text: p.Text,
			Face: s.authorFace(linked), Author: oneLine(s.st.Author(linked)), Guest: s.st.Guest(linked),
			When: s.date(linked.At(), "2 Jan") + ", " + s.clock(linked.At()),
		})
	}
	return previews
}

// sharePanel asks where to share a message.
type sharePanel struct {
	Message   *messagePanel
	IsPrivate bool
	Places    []sharePlace
}

// sharePlace is a destination, with its argument for /share.
type sharePlace struct{ Label, Argument string }

func (s *session) sharePanel() sharePanel {
	p := sharePanel{Message: s.messagePanel(), IsPrivate: comms.IsPrivate(s.st.Active)}
	present := slices.DeleteFunc(s.st.Current().People(), func(user string) bool { return !s.st.Owned.Has(user) })
	users := state.Names{}.With(present[:min(len(present), maxListed)]...)
	for _, r := range s.st.Mine() {
		if state.IsConversation(r.Name) {
			users = users.With(comms.RoomTitle(r.Name, s.st.User))
		} else if !r.Parted && !r.Archived {
			p.Places = append(p.Places, sharePlace{s.st.Label(r.Name), "#" + r.Name})
		}
	}
	slices.SortFunc(p.Places, func(a, b sharePlace) int { return strings.Compare(a.Label, b.Label) })
	for _, user := range users.Without(s.st.User) {
		p.Places = append(p.Places, sharePlace{oneLine(s.st.Profiles.FullName(user)), "@" + user})
	}
	return p
}

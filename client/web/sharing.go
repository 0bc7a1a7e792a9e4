package web

import (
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
	Files              string // see state.Preview
	Guest              bool
}

func (s *session) linkPreviews(l state.Line) (previews []linkPreview) {
	for _, p := range s.st.PreviewsOf(l) {
		linked := state.Line{Record: p.Record}
		previews = append(previews, linkPreview{
			roomLink: s.roomLink(p.Room), Seq: p.Seq, Text: p.Text, Files: p.Files,
			Face: s.authorFace(linked), Author: oneLine(s.st.Author(linked)), Guest: s.st.Guest(linked),
			When: s.date(linked.At(), "2 Jan") + ", " + s.clock(linked.At()),
		})
	}
	return previews
}

// sharePanel is the finder for the destination of a message. The page then asks for the comment.
type sharePanel struct {
	switcherPanel
	Message   *messagePanel
	IsPrivate bool
}

func (s *session) sharePanel() sharePanel {
	return sharePanel{s.switcherPanel("share", s.panel.Text), s.messagePanel(), comms.IsPrivate(s.st.Active)}
}

// canShareIn reports whether /share accepts a room. A conversation need not exist yet.
func (s *session) canShareIn(room string) bool {
	r := s.st.Room(room)
	return state.IsConversation(room) || (r != nil && r.Place > 0 && !r.Parted && !r.Archived)
}

package web

import (
	"slices"

	"positivity-exchange/client/state"
)

// picturePanel shows a picture at its full size.
type picturePanel struct {
	*attachment
	Seq, Previous, Next uint64 // Previous and Next are the nearest loaded pictures, or 0
	Author, When        string
	Face                face
}

func (s *session) picturePanel() *picturePanel {
	var p picturePanel
	for _, l := range slices.Concat(s.st.Current().Lines, state.Pointers(s.st.Current().Answered)) {
		file := s.pictureOf(*l)
		switch {
		case file == nil:
		case l.Seq < s.panel.Seq:
			p.Previous = max(p.Previous, l.Seq)
		case l.Seq == s.panel.Seq:
			p.attachment, p.Seq, p.Author = file, l.Seq, oneLine(s.st.MarkedAuthor(*l))
			p.Face = s.authorFace(*l)
			p.When = s.date(l.At(), "2 Jan") + ", " + s.clock(l.At())
		case p.Next == 0 || l.Seq < p.Next:
			p.Next = l.Seq
		}
	}
	if p.attachment == nil {
		return nil
	}
	return &p
}

// pictureOf returns a line's picture, or nil if it displays none.
func (s *session) pictureOf(l state.Line) *attachment {
	if file, ok := l.Fields.File(); ok && !s.st.Personal.Hides(l) {
		if a := newAttachment(s.st.Active, s.st.User, l.Seq, file); a.Picture {
			return a
		}
	}
	return nil
}

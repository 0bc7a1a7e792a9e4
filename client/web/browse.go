package web

import (
	"cmp"
	"strings"

	"positivity-exchange/client/command"
	"positivity-exchange/client/textio"
)

// This file has the dialog "browse", the directory of public rooms.

type browsePanel struct {
	Sections         []browseSection
	Pending, HasMore bool
}

type browseSection struct {
	Title string
	Rooms []roomItem
}

func (s *session) browsePanel(text string) browsePanel {
	rooms := command.Directory(s.st, text)
	limit := maxListed * (1 + s.panel.morePages)
	p := browsePanel{Pending: !s.chat.HasRoomList(), HasMore: len(rooms) > limit}
	if p.Pending { // The user's own rooms would be listed first, and then move.
		return p
	}
	for _, r := range rooms[:min(len(rooms), limit)] {
		title := "Rooms you can join"
		if r.Archived {
			title = "Archived"
		} else if r.Place > 0 {
			title = "Your rooms"
		}
		if len(p.Sections) == 0 || p.Sections[len(p.Sections)-1].Title != title {
			p.Sections = append(p.Sections, browseSection{Title: title})
		}
		item, section := s.roomItem(r), &p.Sections[len(p.Sections)-1]
		// The usage arrives later, and must not move the rows. Anyone can copy a title, but not a name.
		item.Topic, item.Usage = oneLine(r.Description), cmp.Or(command.DescribeUsage(r.Usage, s.st.Now), "\u00a0")
		if item.Title != r.Name {
			item.Usage = textio.JoinParts("#"+r.Name, strings.TrimSpace(item.Usage))
		}
		section.Rooms = append(section.Rooms, item)
	}
	return p
}

package web

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// maxListed is how many rooms or users a dialog lists. Its search field finds the others.
const maxListed = 100

// searchPanels names the panel for each chat.Scope. The page shows these panels in the side pane, and names the panel
// again after a dialog has closed.
var searchPanels = []string{
	chat.InRoom: "search", chat.Everywhere: "find", chat.Public: "public",
	chat.ForUser: "mentions", chat.Threads: "threads", chat.Later: "later",
}

// panel is the open dialog, with the data that was fetched for it.
type panel struct {
	panelState
	ask        int // see frame.PanelAsk
	people     peopleState
	facts      []comms.Fact     // settings of the active room; nil until loaded
	devices    []comms.Device   // nil until loaded
	code       string           // device or invitation code; empty until created
	codeRoom   string           // the room to which code invites an external user
	admin      *adminDialog     // nil in other dialogs
	bots       *botsDialog      // nil in other dialogs
	email      *emailDialog     // nil in other dialogs
	address    comms.Email      // of the user's account
	recoveries []comms.Recovery // of the user's account, by operators
	identity   string           // see comms.DeviceList.Identity
	err        string           // why a request failed
	pins       *fetchedPins     // nil until loaded

	hasAskedForMembers bool
	morePages          int // how often the user has asked for more rooms
}

// showPanel opens a dialog as the result of a command.
func (s *session) showPanel(p panelState) {
	s.setPanel(p)
	s.next.Panel = &p
}

func (s *session) closePanel() { s.setPanel(panelState{}) }

// setPanel opens or closes a dialog, or changes its query.
func (s *session) setPanel(p panelState) {
	if scope := slices.Index(searchPanels, p.Name); scope >= 0 {
		s.chat.Search().Open(chat.Scope(scope))
		s.chat.Search().Dock()
		if strings.Contains(strings.ToLower(p.Text), "in:") {
			s.chat.RefreshRooms()
		}
		s.chat.Search().Edit(func(lineedit.Input) lineedit.Input { return lineedit.NewInput(p.Text) })
	} else if p.Name == "" {
		s.chat.Search().Undock()
	}
	if p.Name == s.panel.Name {
		s.panel.panelState, s.sent.panel = p, "" // The finder has shown its own rows meanwhile.
		return
	}
	s.panel, s.sent.panel = panel{panelState: p}, "" // the page empties the dialog
	s.chat.ForgetPeople()
	switch p.Name {
	case "rooms", "direct", "create", "share":
		s.chat.RefreshRooms()
		s.switcher.accounts = nil
	case "browse":
		s.chat.ListRooms(p.Text)
	case "room", "people", "user", "message", "add", "advanced", "pins":
		if p.Name == "pins" {
			s.loadPins()
		}
		room, session := s.st.Active, s.chat.Session()
		s.loadPanel(func(ctx context.Context) (func(), error) {
			facts, err := session.Facts(ctx, room)
			return func() {
				s.panel.facts = facts
				if room == s.pins.room {
					s.pins.settings = s.menuSettings(facts)
				}
			}, err
		})
	case "admin", "report":
		s.panel.admin = &adminDialog{view: "members"}
		s.administer(p.Text)
	case "bots":
		s.panel.bots = &botsDialog{}
		s.manageBots("")
	case "email":
		s.panel.email = &emailDialog{}
		s.manageEmail("")
	case "account":
		s.loadDevices(nil)
	case "link", "invitation", "invite-external":
		s.createCode()
	}
}

// loadPanel runs a request in the background, and applies its result unless another dialog is open by then.
func (s *session) loadPanel(request func(context.Context) (apply func(), err error)) {
	name := s.panel.Name
	s.loadsPanel++
	s.effects.Request(func(ctx context.Context) func() {
		apply, err := request(ctx)
		return func() {
			s.loadsPanel--
			switch {
			case s.panel.Name != name:
			case err != nil:
				s.panel.err = errorText(err)
			default:
				apply()
			}
		}
	})
}

// renderPanel returns the content of the open dialog, or "" if there is none.
func (s *session) renderPanel() (html string) {
	if !s.offersPanel(s.panel.Name) { // The dialog was open when the account became external.
		return s.html("panel-error", "External accounts cannot use this.")
	}
	if s.panel.Name == "admin" && !s.st.Server.Operator {
		return s.html("panel-error", "Only operators can administer this server.")
	}
	switch name := s.panel.Name; name {
	case "rooms", "direct":
		html = s.html("panel-rooms", s.switcherPanel(name, s.panel.Text))
	case "browse":
		html = s.html("panel-browse", s.browsePanel(s.panel.Text))
	case "search", "find", "mentions", "public", "threads", "later":
		html = s.html("panel-search", s.searchPanel())
	case "room":
		html = s.html("panel-room", s.roomPanel())
	case "people":
		html = s.html("panel-people", s.peoplePanel())
	case "user":
		html = s.html("panel-profile", s.profilePanel())
	case "edit-profile":
		html = s.html("panel-edit-profile", s.editProfilePanel())
	case "directory":
		html = s.html("panel-directory", s.peopleList())
	case "group", "add":
		html = s.html("panel-pick", s.peopleList())
	case "share":
		html = s.html("panel-share", s.sharePanel())
	case "emoji":
		html = s.html("panel-emoji", foundEmoji{s.panel.Text, markup.SearchEmoji(s.panel.Text)})
	case "poll":
		html = s.html("panel-poll", nil)
	case "schedule":
		html = s.html("panel-schedule", s.schedulePanel())
	case "date":
		html = s.html("panel-date", s.panel.Text)
	case "message", "remind":
		html = s.html("panel-"+name, s.messagePanel())
	case "account":
		p := s.accountPanel()
		p.Profile = s.editProfilePanel()
		html = s.html("panel-account", p)
	case "link", "invitation", "invite-external":
		html = s.html("panel-"+name, s.codePanel())
	case "admin", "report":
		if p := s.adminPanel(); p.Section == "report" {
			html = s.html("panel-report", p)
		} else {
			html = s.html("panel-admin", p)
		}
	case "install":
		html = s.html("panel-install", s.device.state)
	case "create":
		html = s.html("panel-create", s.createPanel(s.panel.Text))
	case "pins":
		html = s.html("panel-pins", s.pinsPanel())
	case "picture":
		html = s.html("panel-picture", s.picturePanel())
	case "dnd":
		html = s.html("panel-dnd", s.dndPanel())
	case "settings":
		html = s.html("panel-settings", s.settingsPanel())
	case "advanced":
		html = s.html("panel-advanced", s.advancedPanel())
	case "section":
		html = s.html("panel-section", s.sectionPanel())
	case "bots":
		html = s.html("panel-bots", s.botsPanel())
	case "email":
		html = s.html("panel-email", s.panel.email)
	case "help":
		html = s.html("panel-help", s.helpPanel(s.panel.Text))
	}
	if s.panel.err != "" {
		html = s.html("panel-error", s.panel.err) + html
	}
	return html
}

// searchPanel lists the results of a search.
type searchPanel struct {
	chat.SearchResults
	HasUnread bool   // Activity has unread items
	Name      string // of the panel
	Query     string // as typed
	Room      string
	Matches   []match
	BackTo    string // the day that the search has reached; empty if it has not started or is complete
}

// match is a search result.
type match struct {
	Room, Label, Author, When string
	Face                      face
	Seq                       uint64
	First                     uint64 // identifies the row, while Seq follows the unread messages
	Excerpt                   []excerptPiece
	Current                   bool // the conversation was last scrolled to this result; in a list, the page marks the row
	File                      *attachment
	Mark                      state.Mark
	Newest                    *match // of a row that has several messages
}

// excerptPiece is a part of the text of a search result.
type excerptPiece struct {
	Text string
	Hit  bool // it matches the query
}

func (s *session) searchPanel() searchPanel {
	p := searchPanel{SearchResults: s.chat.Search().Results(), Name: s.panel.Name, Query: s.panel.Text}
	p.Room = s.st.Label(s.st.Active)
	_, items, _ := s.st.Totals()
	p.HasUnread = items > 0
	if p.Scope == chat.InRoom {
		p.Room = p.ScopeText // The user may have opened another room since.
	}
	if p.Back > 0 && p.Back < math.MaxInt64 {
		p.BackTo = s.date(time.UnixMilli(p.Back), "2 Jan")
	}
	for _, found := range p.Found[:min(len(p.Found), p.Selected+2*searchPageRows)] {
		m := s.newMatch(found.Record, p.Text)
		if found.First.Seq != 0 {
			newest := m
			m = s.newMatch(found.First, p.Text)
			m.Newest = &newest
		}
		if file, ok := found.Fields.File(); ok {
			m.File = newAttachment(found.Room, s.st.User, found.Seq, file)
		}
		at := time.UnixMilli(found.Time)
		m.Room, m.Label, m.When = found.Room, s.st.Label(found.Room), s.date(at, "2 Jan")+", "+s.clock(at)
		m.Mark = s.chat.Search().Mark(found, s.clockLayout())
		m.Seq, m.First = m.Mark.Target, cmp.Or(found.First.Seq, found.Seq)
		m.Current = !p.Scope.IsList() && found.Room == s.st.Active && m.Seq == s.viewport.shown
		p.Matches = append(p.Matches, m)
	}
	return p
}

// newMatch returns the author and the excerpt of a message.
func (s *session) newMatch(rec comms.Record, query string) match {
	m := match{Excerpt: highlight(markup.Excerpt(rec, comms.MaxContent), query)}
	if l := (state.Line{Record: rec}); l.User != "" {
		m.Author, m.Face = oneLine(s.st.Author(l)), s.authorFace(l)
	}
	return m
}

// highlight returns an excerpt of a sanitized line that starts near the first match of query, with the matches marked.
func highlight(text, query string) (pieces []excerptPiece) {
	const lead = 60 // bytes before the first hit
	hits := wordsearch.Hits(query, text)
	if hits == nil {
		return []excerptPiece{{Text: strings.ToValidUTF8(text[:min(len(text), excerptBytes)], "")}}
	}
	at, end := max(0, hits[0].From-lead), min(len(text), hits[0].To+excerptBytes)
	if at > 0 {
		pieces = append(pieces, excerptPiece{Text: "…"})
	}
	add := func(to int, hit bool) {
		if to = min(to, end); to > at {
			pieces, at = append(pieces, excerptPiece{strings.ToValidUTF8(text[at:to], ""), hit}), to
		}
	}
	for _, hit := range hits {
		add(hit.From, false)
		add(hit.To, true)
	}
	add(end, false)
	return pieces
}

// setting returns a setting of the active room, or "" if it is not set or not loaded yet.
func (s *session) setting(key string) string {
	if i := slices.IndexFunc(s.panel.facts, func(f comms.Fact) bool { return f.Key == key }); i >= 0 {
		return s.panel.facts[i].Value
	}
	if s.pins.room == s.st.Active {
		return s.pins.settings[key]
	}
	return ""
}

// isOwner reports whether the user has an owner's permissions in the active room, as operators have in every public
// one. It only decides which buttons are offered.
func (s *session) isOwner() bool {
	hasRole := s.setting(comms.FactRole+s.st.User) == comms.RoleOwner && !s.st.Server.External
	return hasRole || (s.st.Server.Operator && !comms.IsPrivate(s.st.Active))
}

// person is a user in relation to the active room.
type person struct {
	Name, Role           string
	Face                 face
	Conversation         string // the direct conversation with this user, if it can be opened
	Me, Ignored, Private bool
	Moderate             bool // the user who is looking may moderate this one
}

func (s *session) person(name string) person {
	if comms.CheckUserName(name) != nil {
		return person{Name: name, Face: face{User: name}, Me: true} // offers no commands
	}
	conversation := comms.Conversation(s.st.User, name)
	if !s.canMessage(conversation) {
		conversation = ""
	}
	return person{
		Name: name, Role: s.setting(comms.FactRole + name), Me: name == s.st.User, Ignored: s.st.Personal.Ignores(name),
		Private: comms.IsPrivate(s.st.Active), Moderate: s.isOwner() && name != s.st.User,
		Conversation: conversation, Face: s.face(name),
	}
}

// helpPanel returns the commands that match a query, without those that only make sense in a terminal.
func (s *session) helpPanel(query string) (groups []syntax.CommandGroup) {
	for _, group := range syntax.CommandGroups() {
		group.Commands = slices.DeleteFunc(group.Commands, func(c syntax.Command) bool {
			terminalOnly := []string{"bare", "copy", "retry", "discard", "quit", "connect", "upload", "save"}
			return slices.Contains(terminalOnly, c.Name) || !s.st.Lists(c) || !chat.HasWords(query, "/"+c.Name, c.Does, c.Keywords)
		})
		if len(group.Commands) > 0 {
			groups = append(groups, group)
		}
	}
	if examples := chat.HelpExamples(query); examples != nil && groups != nil {
		groups = append(groups, syntax.CommandGroup{Purpose: "Examples", Commands: examples})
	}
	return groups
}

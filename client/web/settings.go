package web

import (
	"cmp"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// settingsPanel has those of the user's settings that apply to a browser.
type settingsPanel struct {
	Sound, Hour12, UnreadFirst, ByName, Hidden, Guest bool
	Unregister                                        string // see unregisterQuestion
	Highlight, Zone                                   string
	Ignored                                           []face
}

func (s *session) settingsPanel() settingsPanel {
	config, personal := s.chat.Config(), s.st.Personal
	var ignored []face
	for _, user := range personal.Ignored() {
		ignored = append(ignored, s.face(user))
	}
	return settingsPanel{
		Sound: config.Bell, Hour12: s.uses12Hours(), Guest: !s.chat.Session().Own(),
		UnreadFirst: s.st.NewFirst && !personal.SortsByName(), ByName: personal.SortsByName(),
		Highlight: strings.Join(config.Highlight, ", "), Zone: personal.TimeZone(),
		Hidden: personal.Has(comms.Fact{Key: comms.FactHidden, Value: "yes"}), Ignored: ignored,
		Unregister: unregisterQuestion(s.st.Server),
	}
}

// unregisterQuestion returns the confirmation for undoing a registration, or "" if the server would reject that.
func unregisterQuestion(server comms.ServerInfo) string {
	switch {
	case !server.CanUnregister:
		return ""
	case server.Private && server.SignOn == "":
		return "Give up this name and choose another? If you joined with an invitation, you need its link again."
	}
	return "Give up this name and choose another?"
}

// dndPanel has the controls of do not disturb.
type dndPanel struct {
	Until          string // see pageState.Silenced
	Paused         bool
	Pauses         []struct{ Value, Label string }
	From, To, Zone string // of the quiet hours; empty if there are none
}

func (s *session) dndPanel() dndPanel {
	settings := s.chat.DoNotDisturb()
	p := dndPanel{Until: s.silencedUntil(), Paused: settings.IsPaused(s.st.Now)}
	p.Pauses = []struct{ Value, Label string }{
		{"30m", "30 minutes"}, {"1h", "1 hour"}, {"2h", "2 hours"}, {"24h", "24 hours"}, {"7d", "a week"},
	}
	if settings.Hours.From != settings.Hours.To {
		p.From, p.To, _ = strings.Cut(settings.Hours.String(), "-")
		p.Zone = settings.Zone.String()
	}
	return p
}

// uses12Hours follows the browser's locale until the user chooses a clock.
func (s *session) uses12Hours() bool {
	if config := s.chat.Config(); config.Sets("clock") {
		return config.Clock == "12h"
	}
	return s.localeHas12Hours
}

// showDialogFor opens the dialog that replaces a command's output, and reports whether there is one. The page opens
// the dialog of a typed command itself, so this is for a pasted one.
func (s *session) showDialogFor(a action) bool {
	if !strings.HasPrefix(a.Text, "/") || a.Room != s.st.Active {
		return false
	}
	line, err := syntax.Parse(a.Text)
	name := dialogOf(line.Command)
	// /bot ignores its arguments, so that a token does not stay in the conversation.
	if err != nil || name == "" || line.Args != "" && name != "bots" {
		return false
	}
	s.showPanel(panelState{Name: name})
	s.next.setOutcome(a.ID, "")
	return true
}

// dialogOf returns the dialog that replaces a command's output in the page, or "".
func dialogOf(command string) string {
	return map[string]string{"pins": "pins", "set": "settings", "dnd": "dnd", "bot": "bots"}[command]
}

// roomPanel has the settings of the active room.
type roomPanel struct {
	roomItem
	OwnTitle            string // the title or name, even if roomItem cannot use the title
	Section             string // empty for a built-in section
	HasSections         bool   // false for a guest
	Starred, Archived   bool
	Notify, Speak, Slow string
	AllReact            bool
	IsTeam, MayBeTeam   bool
	Owner, CanSetTopic  bool
	Manages, CanDelete  bool // Manages: the user can set the title and archive the room
	Direct, CanAdd      bool
	CanInviteExternal   bool
	HasGuests           bool   // the server admits users without an account
	LeaveQuestion       string // empty unless leaving ends a membership
	IsLastOwner         bool   // of a private room, who cannot leave it
}

func (s *session) roomPanel() roomPanel {
	r := s.st.Current()
	p := roomPanel{
		roomItem: s.roomItem(r), OwnTitle: cmp.Or(r.Title, comms.RoomTitle(r.Name, s.st.User)), Archived: r.Archived,
		Notify: r.Level, Starred: s.st.Personal.Stars(r.Name), Speak: s.setting(comms.FactGuests), Slow: s.setting(comms.FactSlow),
		AllReact: s.setting(comms.FactReactions) != "", Owner: s.isOwner(),
		Direct: r.IsDirect(), CanAdd: s.canAdd(), HasGuests: !s.st.Server.Private,
		Section: s.st.Personal.SectionName(r.Name), HasSections: s.st.Personal.Known,
		IsTeam: s.st.IsTeam(r.Name), MayBeTeam: s.st.ListsMembers(r.Name),
	}
	mayChangeTopic := p.Owner || s.setting(comms.FactTopics) == ""
	p.Topic, p.CanSetTopic = oneLine(r.Description), mayChangeTopic && r.Posting.Refusal == ""
	_, isDelegated := state.StatusOf(s.panel.facts, s.st.User)
	p.Manages = p.Owner && !p.Direct
	hasInvitations := s.st.Server.Private && !s.st.Server.CannotInvite
	p.CanInviteExternal = hasInvitations && p.Manages && s.st.Server.Operator && comms.IsPrivate(r.Name)
	p.CanDelete = p.Manages && s.setting(comms.FactRole+s.st.User) == comms.RoleOwner && !isDelegated
	if s.st.HasMembership(r.Name) {
		p.LeaveQuestion = oneLine(s.st.LeaveQuestion(r.Name))
		p.IsLastOwner = p.Owner && len(roles.In(s.panel.facts).Users(comms.RoleOwner)) == 1
	}
	return p
}

// advancedPanel has the settings of the active room that are rarely changed.
type advancedPanel struct {
	Owner, Public, CanPublish, Direct, OwnersSetTopic bool
	ChoosesPinners, PostersPin                        bool
	Retention, Page                                   string
	Positions                                         []position
}

// position is a place in the room list.
type position struct {
	Number, Shown int // among all rooms, and in the room's section of the list
	Current       bool
}

func (s *session) advancedPanel() advancedPanel {
	r := s.st.Current()
	p := advancedPanel{
		Owner: s.isOwner(), CanPublish: !comms.IsPrivate(r.Name) && !s.st.Server.Private, Direct: state.IsConversation(r.Name),
		OwnersSetTopic: s.setting(comms.FactTopics) != "", Page: s.setting(comms.FactPage), Public: !comms.IsPrivate(r.Name),
	}
	p.ChoosesPinners, p.PostersPin = p.Public && s.st.Server.Private, s.setting(comms.FactPinners) != ""
	if r.Keeps > 0 {
		p.Retention = comms.InWords(r.Keeps)
	}
	if !s.st.NewFirst && !s.st.Personal.SortsByName() {
		rooms, above := s.st.Neighbours()
		for i, other := range rooms {
			p.Positions = append(p.Positions, position{above + i + 1, i + 1, other.Name == r.Name})
		}
	}
	return p
}

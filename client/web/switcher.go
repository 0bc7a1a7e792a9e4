package web

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	maxWaitingQueries = 8
	maxKnownAccounts  = 100
)

var errNoAccount = errors.New("no such account")

// switcher finds rooms and users by name, for the dialogs "rooms", "direct" and "share".
type switcher struct {
	accounts map[string]error // by name: nil if a user can be reached under it, errNoAccount, or why the lookup failed
	looking  bool             // a lookup is in progress
	waiting  []action         // "go" actions without a response
}

// switcherPanel lists the rooms and direct conversations that match a query.
type switcherPanel struct {
	Typed, Query string
	OnlyUsers    bool
	Rooms        []roomItem // best first
	NewRoom      *newRoom   // nil unless a room could be created with the query as its title
	IsTie        bool       // Enter opens nothing; see command.IsTie
	Pending      bool       // the list may still change
	err          error      // why it is unknown whether the query names an account

	find func() (room string, err error) // see command.Find
}

// lookUpAccount returns whether a name is an account that has a device; see switcher.accounts. If the result is not
// known yet, it arrives with a later event. The lookup uses the cluster secret, so an external user gets none.
func (s *session) lookUpAccount(name string) (known bool, err error) {
	if comms.CheckOwnName(name) != nil || s.st.Server.External {
		return true, errNoAccount
	}
	err, known = s.switcher.accounts[name]
	if known || s.switcher.looking {
		return known, err
	}
	s.switcher.looking = true
	s.effects.Request(func(ctx context.Context) func() {
		account, err := s.handler.opts.Accounts.Account(ctx, name)
		if err == nil && len(account.Keys) == 0 {
			err = errNoAccount
		}
		return func() {
			if s.switcher.accounts == nil || len(s.switcher.accounts) >= maxKnownAccounts {
				s.switcher.accounts = map[string]error{}
			}
			s.switcher.accounts[name], s.switcher.looking = err, false
		}
	})
	return false, nil
}

// switcherPanel returns the matches for the text of the search field. A leading # or @ restricts them to rooms or
// users. Unless the user may search the directory, a user who is offline is found only by the complete username.
func (s *session) switcherPanel(dialog, text string) switcherPanel {
	var directory chat.PeopleResult
	typed := text
	if text = strings.ToLower(strings.TrimSpace(text)); !strings.HasPrefix(text, "#") && (text != "" || dialog != "rooms") {
		directory = s.chat.FindPeople(strings.TrimLeft(text, "@"))
	}
	st := s.st
	p := switcherPanel{Typed: typed, Query: strings.TrimLeft(text, "#@")}
	p.OnlyUsers = dialog == "direct" || strings.HasPrefix(text, "@")
	onlyRooms := strings.HasPrefix(text, "#")
	accepts := func(room string) bool {
		if dialog == "share" && !s.canShareIn(room) {
			return false
		}
		if st.IsDirect(room) {
			return !onlyRooms && s.canMessage(room)
		}
		return !p.OnlyUsers
	}
	add := func(r *state.Room) {
		isListed := slices.ContainsFunc(p.Rooms, func(item roomItem) bool { return item.Name == r.Name })
		if isListed || !accepts(r.Name) || len(p.Rooms) >= maxListed {
			return
		}
		item := s.roomItem(r)
		item.Topic = oneLine(command.DescribeRoom(comms.Room{Description: r.Description, Archived: r.Archived}))
		p.Rooms = append(p.Rooms, item)
	}
	addUser := func(user string) {
		if name := comms.Conversation(st.User, user); user != st.User && comms.CheckRoomName(name) == nil {
			add(cmp.Or(st.Room(name), &state.Room{Name: name}))
		}
	}

	known, err := s.lookUpAccount(p.Query)
	if known && err == nil {
		st.Found = st.Found.With(p.Query)
	} else if !errors.Is(err, errNoAccount) {
		p.err = err
	}
	p.Pending = !known || directory.Pending || !s.chat.HasRoomList() || s.chat.Session().Own() && !st.Personal.Known
	p.find = func() (string, error) {
		room, _, err := command.Find(st, p.Query, accepts)
		return room, err
	}
	st.Palette.Query = lineedit.NewInput(p.Query)
	if r := st.Room(p.Query); r != nil && comms.IsPrivate(r.Name) { // by its full name
		add(r)
	}
	choices := command.Choices(st)
	p.IsTie = command.IsTie(st, choices)
	for _, choice := range choices {
		if r := st.Room(choice.Room); r != nil {
			add(r)
		} else if !strings.HasPrefix(choice.Name, "/") {
			addUser(choice.Name)
		}
	}
	if (p.OnlyUsers || dialog == "share") && p.Query == "" {
		for _, user := range slices.Concat(st.Current().People(), directory.Users) {
			addUser(user)
		}
	}
	if !p.OnlyUsers && !comms.IsPrivate(p.Query) && st.OffersCommand("create") {
		room := command.RoomFor(typed)
		if existing := roomLike(st, room); existing != nil {
			add(existing)
		} else if s.chat.HasRoomList() {
			p.NewRoom = offerRoom(room)
		}
	}
	return p
}

// canMessage reports whether the user is offered a conversation. An external user cannot start one.
func (s *session) canMessage(conversation string) bool {
	return !s.st.Server.External || s.st.Room(conversation) != nil
}

// newRoom is a room that a dialog offers to create.
type newRoom struct {
	Title string
	Args  string // of /create and /private
}

// offerRoom returns nil if the room has no name or an invalid title.
func offerRoom(room comms.Room) *newRoom {
	switch {
	case room.Name == "" || comms.CheckFact(comms.Fact{Key: comms.FactTitle, Value: room.Title}) != nil:
		return nil
	case room.Title == "":
		return &newRoom{room.Name, room.Name}
	}
	return &newRoom{oneLine(room.Title), strconv.Quote(room.Title)}
}

// createPanel offers to create the room for a title, unless it exists.
type createPanel struct {
	Room     *newRoom
	Existing *roomItem
	Pending  bool
}

// roomLike returns a known room with the name or the title of a new one, or nil.
func roomLike(st state.State, room comms.Room) *state.Room {
	if room.Name == "" {
		return nil
	}
	rooms := append(st.MatchRooms(cmp.Or(room.Title, room.Name)), st.MatchRooms(room.Name)...)
	return cmp.Or(rooms...)
}

func (s *session) createPanel(title string) createPanel {
	room := command.RoomFor(title)
	p := createPanel{Room: offerRoom(room), Pending: title != "" && !s.chat.HasRoomList()}
	if r := roomLike(s.st, room); r != nil {
		item := s.roomItem(r)
		p.Existing = &item
	}
	return p
}

// listIsComplete reports whether the entries of the open dialog are final, so that keys may choose among them.
func (s *session) listIsComplete() bool {
	if s.loadsPanel > 0 && s.panel.Name != "" {
		return false
	}
	switch {
	case isPeopleList(s.panel.Name):
		return !s.chat.FindPeople(s.panel.Text).Pending
	case s.panel.Name == "people":
		return !s.panelMembers().IsPending
	case s.panel.Name == "browse", s.panel.Name == "create":
		return s.chat.HasRoomList()
	}
	isFinder := slices.Contains([]string{"rooms", "direct", "share"}, s.panel.Name)
	return !isFinder || !s.switcherPanel(s.panel.Name, s.panel.Text).Pending
}

// answerQueries responds to the "go" actions. The page sends one if the user presses Enter before the list has arrived.
func (s *session) answerQueries() {
	for len(s.switcher.waiting) > 0 && s.st.LoggedIn {
		a := s.switcher.waiting[0]
		p := s.switcherPanel(a.Panel, a.Text)
		if p.Pending {
			return
		}
		s.switcher.waiting = s.switcher.waiting[1:]
		room, err := p.find()
		if err = cmp.Or(p.err, err); err != nil {
			s.next.setOutcome(a.ID, errorText(err))
			continue
		}
		s.next.setOpened(a.ID, openedPlace{roomLink: s.roomLink(room)})
		s.next.setOutcome(a.ID, "")
	}
}

package web

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/comms/roles"
)

// maxPicked is how many users the dialog "add" adds to a room at once.
const maxPicked = 50

// face is how a user is displayed; see the templates "face" and "who".
type face struct {
	User     string
	Name     string // the display name, or ""
	Picture  string // URL, or ""
	Bot      bool
	External bool
}

// authorFace returns the face of a line's author. A guest may have used the name of an account, and gets only the name.
func (s *session) authorFace(l state.Line) face {
	if !l.Own {
		return face{User: oneLine(l.User)}
	}
	f := s.face(l.User)
	f.Bot = f.Bot || l.Fields.Bot() // The profile may not be loaded yet.
	return f
}

// face returns the name and picture of an account.
func (s *session) face(user string) face {
	profile := s.st.Profiles.Get(user)
	f := face{User: oneLine(user), Name: oneLine(profile.Name), Bot: profile.Bot, External: profile.External}
	if profile.Picture != "" {
		f.Picture = "pictures/" + user + "/" + profile.Picture
	}
	return f
}

// peopleState is the data of the open dialog about users.
type peopleState struct {
	picked  []string         // "group" and "add": the chosen users, sorted
	user    string           // "user": the user whose account and status were requested
	account comms.Profile    // zero until it is loaded, and for a name without an account
	status  comms.UserStatus // zero if unknown
}

// isPeopleList reports whether a dialog lists the directory.
func isPeopleList(dialog string) bool {
	return dialog == "directory" || dialog == "group" || dialog == "add"
}

// peopleList is the data of the dialogs for which isPeopleList is true.
type peopleList struct {
	chat.PeopleResult
	People, Picked []face
	Bots           []string // notices about the chosen bots and external users
	Query, Failure string
	Label, Run     string // the button that applies the choice; Run is empty until users are chosen
	StartsGroup    bool   // the user adds people to a conversation whose members cannot change
	IsFull         bool   // no further user can be chosen
	IsTie          bool   // Enter chooses nobody, because several users have exactly the name in Query
}

// peopleList returns the users who match the dialog's query, except those who are already chosen.
func (s *session) peopleList() peopleList {
	list := peopleList{PeopleResult: s.chat.FindPeople(s.panel.Text), Query: s.panel.Text}
	if list.Err != nil {
		list.Failure = errorText(list.Err)
	}
	candidates := slices.Clone(list.Users)
	if list.ExactOnly || list.Pending || list.Err != nil {
		candidates = append(s.st.KnownUsers(), s.st.User)
		slices.Sort(candidates)
	}
	picked, omitted := s.panel.people.picked, []string(nil)
	if s.panel.Name != "directory" {
		omitted = slices.Concat(picked, s.alreadyIncluded(), []string{s.st.User})
	}
	addsToPublicRoom := s.panel.Name == "add" && !comms.IsPrivate(s.st.Active)
	matches := slices.DeleteFunc(s.st.MatchUsers(candidates, s.panel.Text), func(user string) bool {
		return slices.Contains(omitted, user) || (addsToPublicRoom && s.st.Profiles.Get(user).External)
	})
	var choices []state.Choice
	for _, user := range matches[:min(len(matches), maxListed)] {
		list.People, choices = append(list.People, s.face(user)), append(choices, state.Choice{Name: user})
	}
	st := s.st
	st.Palette.Query = lineedit.NewInput(s.panel.Text)
	list.IsTie = command.IsTie(st, choices)
	for _, user := range picked {
		list.Picked = append(list.Picked, s.face(user))
		if notice := s.st.Profiles.Get(user).BotNotice; notice != "" && (s.picksRecipients() || comms.IsPrivate(s.st.Active)) {
			list.Bots = append(list.Bots, oneLine(notice))
		}
		if s.st.Profiles.Get(user).External && !s.picksRecipients() {
			list.Bots = append(list.Bots, oneLine(strings.TrimSuffix(state.HistoryWarning("The external user "+user), ".")))
		}
	}
	list.IsFull = !s.canPick()
	list.StartsGroup = s.panel.Name == "add" && s.picksRecipients()
	switch {
	case len(picked) == 0:
	case s.picksRecipients():
		list.Label, list.Run = "Start conversation", "/dm @"+strings.Join(slices.Concat(s.alreadyIncluded(), picked), ",@")
	default:
		list.Label, list.Run = "Add to "+s.st.Label(s.st.Active), "/invite @"+strings.Join(picked, " @")
	}
	return list
}

// picksRecipients reports whether the chosen users start a conversation, instead of being added to the active room.
func (s *session) picksRecipients() bool {
	return s.panel.Name == "group" || s.st.IsDirect(s.st.Active)
}

// alreadyIncluded returns the other users who are known to be in the room to which the dialog adds users.
func (s *session) alreadyIncluded() (users []string) {
	r := s.st.Current()
	switch {
	case s.panel.Name != "add":
		return nil
	case r.IsDirect():
		return s.st.Recipients(r.Name)
	case !comms.IsPrivate(r.Name):
		return r.Users
	}
	return roles.In(s.panel.facts).Users(comms.RoleOwner, comms.RoleMember, comms.RoleMuted)
}

// canAdd reports whether the user is offered to add others to the active room.
func (s *session) canAdd() bool {
	if comms.IsPrivate(s.st.Active) {
		return s.st.IsDirect(s.st.Active) || s.isOwner()
	}
	return s.st.Server.Private || s.st.Server.Operator
}

// canPick reports whether another user can be chosen.
func (s *session) canPick() bool {
	if s.picksRecipients() {
		return 1+len(s.alreadyIncluded())+len(s.panel.people.picked) < group.MaxMembers
	}
	return len(s.panel.people.picked) < maxPicked
}

// pick adds a user to the dialog's choice.
func (s *session) pick(user string) {
	picked := &s.panel.people.picked
	if at, isPicked := slices.BinarySearch(*picked, user); !isPicked && comms.CheckOwnName(user) == nil && s.canPick() {
		*picked = slices.Insert(*picked, at, user)
	}
}

// unpick removes a user from the dialog's choice.
func (s *session) unpick(user string) {
	s.panel.people.picked = slices.DeleteFunc(s.panel.people.picked, func(other string) bool { return other == user })
}

// profilePanel describes a user.
type profilePanel struct {
	person
	Account   comms.Profile
	Marks     []string // status and roles
	Details   command.ProfileDetails
	BotNotice string
	Recovered string // the day on which an operator recovered the account
	CanClear  bool   // the user who is looking may remove the name and picture
}

func (s *session) profilePanel() profilePanel {
	user := s.panel.Text
	if s.panel.people.user != user && comms.CheckOwnName(user) == nil {
		s.loadProfile(user)
	}
	p := profilePanel{person: s.person(oneLine(user))}
	if loaded := s.panel.people; loaded.user == user {
		p.Details = command.DescribeProfile(loaded.status, s.st.Now.In(s.chat.Location()), s.clockLayout())
		p.Account, p.Marks = loaded.account, []string{loaded.status.Status, p.Details.LocalTime}
	}
	if p.Account.Operator {
		p.Marks = append(p.Marks, "operator")
	}
	if p.Account.External {
		p.Marks = append(p.Marks, "external")
	}
	if p.Account.Bot {
		p.Marks = []string{"bot"}
		p.BotNotice = oneLine(people.BotNotice(p.Account))
	}
	p.Marks = slices.DeleteFunc(append(p.Marks, p.Role), func(mark string) bool { return mark == "" })
	if p.Account.Recovered != 0 {
		p.Recovered = s.date(time.UnixMilli(p.Account.Recovered), "2 January")
	}
	hasProfile := p.Account.Name+p.Account.Picture != "" || p.Details != command.ProfileDetails{}
	p.CanClear = s.st.Server.Operator && !p.Me && !p.Account.Operator && hasProfile
	return p
}

// editProfilePanel has the user's own profile.
type editProfilePanel struct {
	face
	Status, Job       string
	Until, UntilLabel string // the status's end time as /status accepts it, and for the user
	SharesTime        bool
}

func (s *session) editProfilePanel() editProfilePanel {
	now, personal := s.st.Now.In(s.chat.Location()), s.st.Personal
	status := profiletext.CurrentStatus(personal.Value(profiletext.StatusKey), now)
	p := editProfilePanel{
		face: s.face(s.st.User), Status: oneLine(status.Text), Job: oneLine(personal.Value(profiletext.JobKey)),
		SharesTime: personal.Value(profiletext.ZoneKey) != "",
	}
	if until := time.UnixMilli(status.Until).In(now.Location()); status.Until != 0 {
		p.Until, p.UntilLabel = until.Format("2006-01-02 15:04"), command.FormatDue(until, now, s.clockLayout())
	}
	return p
}

// loadProfile fetches a user's account and status for the dialog. After an error, the dialog omits them.
func (s *session) loadProfile(user string) {
	s.panel.people = peopleState{user: user}
	cluster, profiles := s.chat.Session(), s.st.Profiles
	s.loadPanel(func(ctx context.Context) (func(), error) {
		loaded := peopleState{user: user}
		if found, _ := profiles.Fetch(ctx, cluster, user); len(found) > 0 {
			loaded.account = found[0]
			loaded.status, _ = cluster.UserStatus(ctx, user)
		}
		return func() {
			if s.panel.people.user == user {
				s.panel.people = loaded
			}
		}, nil
	})
}

// complete sends the completions for the text before the cursor. If the directory or the room list may have more, they
// are sent again with its result.
func (s *session) complete(text string) {
	s.completing = ""
	if s.lookUpCompletions(text) {
		s.completing = text
	}
	s.next.Completions = completionsOf(s.st, text)
	s.next.Completions.IsPartial = s.completing != ""
}

func completionsOf(st state.State, text string) *completions {
	word, list := command.Completions(st, text)
	if markup.IsEmoticon(word) { // With a list, Enter would replace the word instead of sending it.
		list = nil
	}
	list = list[:min(len(list), maxCompletions)]
	names := make([]string, len(list))
	for i, completion := range list {
		names[i] = oneLine(command.DescribeCompletion(st, word, completion))
	}
	return &completions{Text: text, Word: word, List: list, Names: names, IsPlain: command.IsPlainWord(st, word, list)}
}

// lookUpCompletions requests the users or rooms that may complete text, and reports whether they are still pending.
func (s *session) lookUpCompletions(text string) (isPending bool) {
	if strings.ContainsAny(text, "#＃/") {
		s.chat.RefreshRooms()
		isPending = !s.chat.HasRoomList()
	}
	typed := command.TypedUser(text)
	isPending = s.chat.FindTeams(typed) || isPending
	word, _ := command.Completions(s.st, text)
	if first, _, isDisplayName := strings.Cut(word, " "); isDisplayName && typed == "" { // first may be a username.
		typed = command.TypedUser(first)
	}
	return (typed != "" && s.chat.FindPeople(typed).Pending) || isPending
}

// completeAgain repeats complete once its lookups have ended.
func (s *session) completeAgain() {
	if s.completing != "" && !s.lookUpCompletions(s.completing) {
		s.complete(s.completing)
	}
}

// earlyTab is the text before a Tab for which the page had no completion.
type earlyTab struct{ room, text string }

// answerTab responds to a "tab" action once its lookups have ended.
func (s *session) answerTab() {
	if s.tab.text == "" || s.lookUpCompletions(s.tab.text) {
		return
	}
	st := s.st
	st.Active = s.tab.room
	s.next.Tab, s.tab = completionsOf(st, s.tab.text), earlyTab{}
}

// serveUsername responds with the username that the sign-up form suggests for the display name in the request's body.
func (h *Handler) serveUsername(w http.ResponseWriter, r *http.Request) {
	name, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxQueryBytes))
	if err == nil {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, err = io.WriteString(w, displayname.SuggestUsername(string(name)))
	}
	if err != nil {
		h.opts.Logger.Debug("cannot suggest a username", "err", err)
	}
}

package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"html/template"
	"reflect"
	"strings"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	codehighlight "positivity-exchange/client/highlight"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

const (
	hues         = 12  // number of avatar colours in px.css
	excerptBytes = 300 // length of a quote or search result
	statusWidth  = 200
	// namesTimeout limits how long a returning page keeps its old rows while the directory does not respond.
	namesTimeout = 3 * time.Second
)

// serverTerms replaces the parts of a cluster in the status line.
var serverTerms = strings.NewReplacer("no router", "the server is not available", "no shard", "this room is not available")

// sentState is what the page has been sent on its current connection.
type sentState struct {
	description description

	page     pageState
	last     uint64
	marks    string
	profiles uint64 // people.Cache.Version
	header   roomItem
	rooms    []listedRoom
	panel    string // HTML
	thread   string // HTML
	window   sentWindow
	sums     map[string]string // action.Sums, until the first rows are sent
	sumsRoom string
	namesDue time.Time // see rowsLackNames; set when the first rows are ready
	firstRun string    // HTML

	rowProfiles        *people.Dependencies // of window
	rowProfilesVersion uint64               // changes with the profiles in rowProfiles

	threadInputs threadInputs // of thread
	threadRoot   uint64       // the root of the thread that the page has open
	lacksAuthor  bool         // the page has that thread from a URL

	device      deviceState
	loadsDevice bool // the device's state has been requested for this connection
}

// encode appends the frame to b as JSON.
func (f *frame) encode(b *bytes.Buffer) {
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(f); err != nil {
		panic(err) // only possible for types that JSON cannot encode
	}
}

func (f *frame) isEmpty() bool { return reflect.ValueOf(f).Elem().IsZero() }

// setPart replaces the content of the element with an ID.
func (f *frame) setPart(id, html string) {
	if f.Parts == nil {
		f.Parts = map[string]string{}
	}
	f.Parts[id] = html
}

// setOutcome reports that the line with an ID has succeeded, or why it has failed. The first failure counts.
func (f *frame) setOutcome(id, failure string) {
	if f.Outcomes == nil {
		f.Outcomes = map[string]string{}
	}
	f.Outcomes[id] = cmp.Or(f.Outcomes[id], failure)
}

// setOpened reports the room that the line with an ID leads to.
func (f *frame) setOpened(id string, place openedPlace) {
	if f.Opened == nil {
		f.Opened = map[string]openedPlace{}
	}
	f.Opened[id] = place
}

func parseTemplates() (*template.Template, error) {
	return template.New("").Funcs(template.FuncMap{
		"hue": hue, "emoji": emojiPresentation, "qrPath": qrPath, "join": strings.Join, "words": strings.Fields,
		"literal": func(text string) []markup.Block { return plainRow{Text: text, Literal: true}.Blocks() },
	}).ParseFS(embedded, "templates/*.html")
}

// html renders a template. All user text reaches the page this way, or as the textContent of an element.
func (s *session) html(name string, data any) string {
	var b strings.Builder
	if err := s.handler.templates.ExecuteTemplate(&b, name, data); err != nil {
		panic(err) // a defect in a template
	}
	return b.String()
}

// render adds to the next frame whatever differs from what the page has.
func (s *session) render() {
	page, profiles := s.loginState(), s.st.Profiles.Version()
	switch {
	case s.st.Page != state.PageChat || s.st.SignOnExpired():
		s.sent, s.viewport.room = sentState{page: s.sent.page, sums: s.sent.sums, sumsRoom: s.sent.sumsRoom}, ""
		s.closePanel()
	case !s.st.LoggedIn:
		page = pageState{Title: "px", Busy: true} // as during /register
	default:
		page = s.renderChat()
		s.renderDevice()
	}
	s.sent.profiles = profiles
	if page.Title != s.sent.page.Title {
		s.sent.page.Title, s.next.Title = page.Title, page.Title
	}
	if page != s.sent.page || (s.next.Title != "" && page.User == "") {
		s.sent.page, s.next.Page, s.next.Title = page, new(page), ""
	}
}

// renderChat renders the parts of the chat page.
func (s *session) renderChat() pageState {
	if s.sent.page.Room != s.st.Active || s.sent.page.External != s.st.Server.External { // The profiles have another cache.
		s.sent.window.rows = nil
	}
	if s.sent.sumsRoom != s.st.Active {
		s.sent.sums = nil // The page follows the server, and drops its rows.
	}
	page := pageState{User: s.st.User, Hue: hue(s.st.User), Choice: s.choice, Older: true}
	s.followPins()
	hasRows := s.sent.window.rows != nil
	if isReady := hasRows || s.rowsAreReady(); isReady && (!s.resumeAtUnread() || hasRows) {
		s.followState()
		if s.sent.namesDue.IsZero() {
			s.sent.namesDue = s.st.Now.Add(namesTimeout)
		}
		page.Older, page.Newer = s.renderRows()
		if s.rowsLackNames() {
			s.withdrawRows()
		} else {
			s.sent.sums = nil
			s.endTurn()
		}
	}
	s.reportView()
	s.renderThread()
	r, badges := s.st.Current(), s.withArrivalsShown()
	page.Room, page.Label, page.Title, page.Status = r.Name, s.st.Label(r.Name), badges.Title(), s.status()
	if s.st.Personal.Known {
		me := s.face(s.st.User)
		page.Name, page.Picture = me.Name, me.Picture
	}
	page.Activity, page.Silenced = activityCount(badges), s.silencedUntil()
	page.Threads, page.Later = badges.UnreadThreads(), len(s.st.Personal.Kept())
	page.Missed, page.ReadOnly = s.hasMissed(), access.ForBrowser(s.st.PostingRefusal(r))
	page.Archived, page.Held = r.Archived, r.HoldsMarks()
	page.Moderates, page.CanPin = s.isOwner(), s.canPin()
	page.External, page.Readers = s.st.Server.External, oneLine(s.st.ExternalNotice(r))
	page.Scheduled = s.st.ScheduledLine(0, s.formatDue)
	if r.Thread.Root != 0 {
		page.ScheduledInThread = s.st.ScheduledLine(r.Thread.Root, s.formatDue)
	}
	if s.st.HasNoRooms() {
		page.NoRooms = state.NoRoomsText
	}
	page.Team, page.Setup = s.st.Server.Name, s.renderFirstRun()
	page.Renew = s.signOnBanner()
	page.FileLimit = s.st.Server.FileSizeLimit()
	if last := r.Last; last != s.sent.last || s.sent.page.Room != r.Name {
		s.sent.last, s.next.Last = last, &last
	}

	page.Typing = oneLine(s.st.Typing(r.Name))
	withoutTyping := s.st
	withoutTyping.Typists = nil
	header := s.roomItem(r)
	header.Pins = len(s.pins.seqs)
	header.Members = s.st.MemberCount(r)
	header.CanCall = s.st.Server.CallURL != "" && page.ReadOnly == ""
	if header.Topic, header.Count, header.Badge, header.ForUser = oneLine(withoutTyping.Subtitle(r)), r.Count, "", false; header != s.sent.header {
		s.sent.header = header
		s.next.setPart("header", s.roomHTML("header", header))
	}
	s.renderRoomList(badges.Mine())
	if html := s.renderPanel(); html != s.sent.panel {
		s.sent.panel = html
		s.next.setPart("panel-body", html)
		s.next.PanelAsk = s.panel.ask
	}
	if s.asked != 0 && s.listIsComplete() && s.completing == "" && !s.describingWaits {
		s.next.Answered, s.asked = s.asked, 0
	}
	return page
}

// rowsLackNames reports whether the first rows of a returning page should wait for their authors' profiles. Without
// those, they differ from the rows that the page has, and would be sent twice.
func (s *session) rowsLackNames() bool {
	return len(s.sent.sums) > 0 && s.st.Now.Before(s.sent.namesDue) && s.sent.rowProfiles.AreLoading()
}

// withdrawRows removes a room's first rows from the next frame, so that a later one has them.
func (s *session) withdrawRows() {
	s.next.Rows, s.next.Reset, s.sent.window.rows = nil, false, nil
	s.viewport.pending, s.next.Scroll = s.next.Scroll, nil
}

// signOnBanner returns the text of the banner that asks for a single sign-on, or "".
func (s *session) signOnBanner() string {
	switch {
	case s.st.Server.Unlinked:
		return "This server requires single sign-on. Link your account to keep using it."
	case s.st.Server.SignOnExpires != 0:
		return "Your sign-in expires soon."
	}
	return ""
}

// withArrivalsShown returns the state for badges. It counts the messages for the user that are arriving on the screen as
// displayed, because their badges would otherwise flash until the page reports them.
func (s *session) withArrivalsShown() state.State {
	r, legible := s.st.Current(), s.viewport.legible
	if !s.st.Watches(r) {
		return s.st
	}
	var arriving []uint64
	for item := range r.Activity {
		isBelow := len(legible) == 0 || item.Message > legible[len(legible)-1]
		if isBelow && item.Root == 0 {
			arriving = append(arriving, item.Message)
		}
	}
	return s.st.Shown(arriving)
}

// hasMissed reports whether there are unread messages above the screen.
func (s *session) hasMissed() bool {
	first, legible := s.st.Current().Unseen().First(), s.viewport.legible
	return first > 0 && len(legible) > 0 && first < legible[0]
}

// badge returns a room's badge. For the open room, pageState.Missed replaces the arrow.
func (s *session) badge(r *state.Room) string {
	if r.Name == s.st.Active {
		return strings.TrimPrefix(r.Badge(), "↑")
	}
	return r.Badge()
}

// status returns the terminal's status line without the parts that the page shows in other ways.
func (s *session) status() string {
	if !s.st.LoggedIn {
		return ""
	}
	st := s.st
	st.Server = comms.ServerInfo{} // see signOnBanner
	r := *s.st.Current()
	r.View, r.Lines, r.Joining = state.View{}, nil, false
	text := serverTerms.Replace(st.Status(&r, statusWidth, true))
	if r.Held != "" {
		text += ": " + access.ForBrowser(r.Held)
	}
	return oneLine(text)
}

// roomItem is a room in a list or in the header.
type roomItem struct {
	Name, Title, Topic string
	Label              string // see pageState.Label
	Icon               string // "hash", "lock", "people" for a group, or "" for a direct conversation
	Face               face   // the other user of a direct conversation
	External           bool   // the title is followed by the mark of a room with outsiders
	Readers            string // replaces pageState.Readers until the room has loaded
	Badge              string
	ForUser            bool // ForUser: the badge counts mentions or direct messages
	Muted              bool
	Skipped            bool // the badge is an arrow, which needs a word of explanation
	Count              int  // users who are present
	Members            int  // see state.State.MemberCount
	Pins               int  // pinned messages
	CanCall            bool
	Usage              string // in the directory
	// Removed changes when messages are deleted or expire. The page then discards the rows that it remembers of the room.
	Removed uint64
}

func (s *session) roomLink(room string) roomLink { return roomLink{room, s.st.Label(room)} }

func (s *session) roomItem(r *state.Room) roomItem {
	title, label := s.st.TitleAndLabel(r)
	item := roomItem{
		Name: r.Name, Label: label, Title: title, Icon: "hash",
		Badge: s.badge(r), ForUser: r.ForUser() > 0, Muted: r.Level == state.NotifyNone, Removed: r.LastDeletion + r.First,
	}
	item.Skipped = item.Badge == "↑"
	if r.Audience.HasOutsiders() {
		item.External, item.Readers = s.st.RoomMark(r) != "", s.st.ExternalNotice(r)
	}
	if state.IsConversation(r.Name) {
		item.Title = comms.RoomTitle(r.Name, s.st.User)
		item.Icon, item.Face = "", s.face(item.Title)
	} else if r.IsGroup() {
		item.Icon = "people"
	} else if comms.IsPrivate(r.Name) {
		item.Icon = "lock"
	}
	return item
}

// clock formats the time of day as the user prefers it.
func (s *session) clock(at time.Time) string { return at.In(s.chat.Location()).Format(s.clockLayout()) }

func (s *session) clockLayout() string {
	if s.uses12Hours() {
		return "3:04pm"
	}
	return "15:04"
}

// silencedUntil returns the value of pageState.Silenced.
func (s *session) silencedUntil() string {
	if !s.st.LoggedIn || !s.chat.IsSilenced() {
		return ""
	}
	return s.chat.SilencedUntil(s.clockLayout())
}

// date formats a day, with the year unless it is the current one.
func (s *session) date(at time.Time, layout string) string {
	if at = at.In(s.chat.Location()); at.Year() != s.st.Now.Year() {
		layout += " 2006"
	}
	return at.Format(layout)
}

// errorText prepares the error of a request for the page.
func errorText(err error) string { return oneLine(chat.BrowserErrorText(err)) }

// oneLine sanitizes untrusted text, and joins its lines.
func oneLine(text string) string { return textio.OneLine(text) }

// hue returns the number of a user's avatar colour.
func hue(user string) uint32 { return crc32.ChecksumIEEE([]byte(user)) % hues }

// Blocks returns the row's text, sanitized and parsed.
func (r plainRow) Blocks() []markup.Block {
	kind := markup.Message
	switch {
	case r.Literal:
		kind = markup.Literal
	case r.Action:
		kind = markup.Action
	}
	return markup.KeepMentions(markup.BlocksWith(codehighlight.Parse, r.Text, kind), r.Mentioned.names())
}

// emojiPresentation asks for the coloured form of a symbol. Reactions are stored without the variation selector.
func emojiPresentation(symbol string) string { return markup.Clean(symbol) + "\ufe0f" }

// qrPath returns the SVG path of a QR code, with one unit per module.
func qrPath(code access.QRCode) string {
	var path strings.Builder
	for y, row := range code {
		for x, dark := range row {
			if dark {
				fmt.Fprintf(&path, "M%d %dh1v1h-1z", x, y)
			}
		}
	}
	return path.String()
}

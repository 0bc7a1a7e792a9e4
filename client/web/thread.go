package web

import (
	"html/template"
	"strconv"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// threadView is the data of the template "thread".
type threadView struct {
	Room          string
	Seq           uint64
	Root, Replies template.HTML
	Summary       string
	IsDirect      bool // the room displays every reply
	IsLoading     bool
	CanFollow     bool
	IsFollowed    bool
}

// threadLink names a thread of the active room for the page.
type threadLink struct {
	User string `json:"user"` // author of the root
	Seq  uint64 `json:"seq"`
	At   uint64 `json:"at,omitempty"`  // the reply to scroll to; see state.Thread.Linked
	For  uint64 `json:"for,omitempty"` // the thread that the page has asked for, which this completes or replaces
}

// threadInputs changes whenever the open thread may look different. Messages that are only added below the window's
// rows are no replies.
type threadInputs struct {
	thread   state.Thread
	walks    uint32 // see sentWindow
	hasRoot  bool
	isJoined bool
	status   string
	choice   string // the account setting that says whether the user follows it

	hasSettings bool // the account settings are loaded, so the user can follow it
}

// openThread opens the thread that the page shows, or closes it if a.Seq is 0.
func (s *session) openThread(a action) {
	s.cancelLink()
	switch {
	case a.Seq == 0 || a.Room != s.st.Active:
		s.st = s.st.CloseThread()
	case a.Seq != s.st.Current().Thread.Root: // Otherwise the page confirms a thread that the server has opened.
		s.st = s.st.OpenThread(a.Seq)
	}
	s.sent.threadRoot, s.sent.lacksAuthor = a.Seq, a.Resume
	s.sent.thread = "" // The page has emptied it.
}

// announceThread makes renderThread tell the page to show the open thread.
func (s *session) announceThread() { s.sent.threadRoot, s.sent.thread = 0, "" }

// adoptThread hands the thread that a command has opened to the page, which opens it if the user still waits for it.
func (s *session) adoptThread(a action, before state.Thread) {
	root, isLoaded := s.st.ThreadAddress(s.st.Current())
	s.st = s.st.Update(s.st.Active, func(r *state.Room) { r.SetThread(before) })
	if isLoaded && a.Room == s.st.Active {
		s.opening[a.ID] = root
		return
	}
	delete(s.opening, a.ID)
	s.next.setOutcome(a.ID, "That message is not loaded. Scroll to it, and open its thread there.")
}

// renderThread adds the open thread to the next frame if it has changed.
func (s *session) renderThread() {
	r := s.st.Current()
	if r.Thread.Root == 0 {
		return
	}
	choice := s.st.Personal.Value(comms.ThreadChoice{Root: r.Thread.Root}.Fact(r.Name).Key)
	inputs := threadInputs{
		thread: r.Thread, walks: s.sent.window.walks, hasRoot: r.Has(r.Thread.Root), isJoined: r.Joined && !r.Joining,
		status: r.ThreadStatus(), choice: choice, hasSettings: s.st.Personal.Known,
	}
	if inputs == s.sent.threadInputs && s.sent.thread != "" && s.sent.window.rows != nil {
		return
	}
	// The message on which the page opened the thread may have turned out to be a reply.
	switch to, ok := s.st.ThreadAddress(r); {
	case ok && (s.sent.threadRoot != to.Seq || s.sent.lacksAuthor):
		s.next.Thread = &threadLink{to.User, to.Seq, r.Thread.Linked, s.sent.threadRoot}
		s.sent.threadRoot, s.sent.lacksAuthor = to.Seq, false
	case s.sent.lacksAuthor && inputs.isJoined && !r.IsLoadingThread():
		s.next.Thread, s.next.Lost = &threadLink{For: s.sent.threadRoot}, "that thread was not found"
	}
	s.sent.threadInputs = inputs
	if recorded, shared := s.sent.rowProfiles, s.st.Profiles; recorded != nil { // A name may appear only in the thread.
		s.st.Profiles = recorded.View()
		defer func() { s.st.Profiles = shared }()
	}
	view := threadView{Room: r.Name, Seq: r.Thread.Root, Summary: oneLine(inputs.status), IsLoading: r.IsLoadingThread()}
	view.IsDirect = r.IsDirect()
	view.CanFollow, view.IsFollowed = s.st.Personal.Known && !view.IsDirect, s.st.Follows(r.Name, r.Thread.Root)
	if view.Summary == "" {
		view.Summary = s.st.CountReplies(r, r.Thread.Root).String()
	}
	lines := s.st.ThreadLines(r)
	view.Root = template.HTML(s.threadRow("t0", lines[0], state.Line{}))
	lines[0].User = "" // The first reply always shows its author.
	var replies strings.Builder
	for i := 1; i < len(lines); i++ {
		id := "t" + strconv.FormatUint(lines[i].Seq, 10)
		if lines[i].Seq == 0 {
			id = "t-" + strconv.Itoa(i)
		}
		replies.WriteString(s.threadRow(id, lines[i], lines[i-1]))
	}
	view.Replies = template.HTML(replies.String())
	if html := s.html("thread", view); html != s.sent.thread {
		s.sent.thread = html
		s.next.setPart("thread-rows", html)
	}
}

// threadRow renders a line of the open thread.
func (s *session) threadRow(id string, l, above state.Line) string {
	r := s.st.Current()
	in := rowInputs{expanded: l.Seq == s.viewport.expanded, isNew: l.Seq != 0 && l.Seq == r.Thread.FirstNew}
	out := s.newRow(id, r.Whole(l), above, &in)
	if l.Root() == r.Thread.Root {
		out.Quote = quote{}
	}
	return s.rowHTML(out).html
}

package chat

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/resources/contain"
)

// Controller drives one user's session for a front end; see the package documentation. It is not safe for concurrent
// use.
type Controller struct {
	*core

	history historyLoader
	threads threadLoader
	reads   readMarks
	checks  unreadChecks
	persist persistence
	search  Search
	links   previewLoader
	input   Input

	sessionEvents    <-chan client.Event
	login            loginAttempt    // the current or most recent login attempt
	ids              *comms.IDSource // generates IDs for records that are queued without a session
	roomsListed      time.Time       // when the full room list was last requested
	hasRoomList      bool            // that request has finished or failed, or an earlier one has
	isListingRooms   bool            // that request is in progress
	joinedRooms      joinedRooms     // changes to the stored list of public rooms
	settings         settingQueue    // account settings that are not stored yet
	cutUnderDraft    client.Cut      // storage lost records while the input had text, which may reply to one of them
	follower         follow.Follower
	invitationAlerts invitationAlerts // limits how often invitations ring the bell
	pushFailure      string           // the push notification failure last shown to the user; "" if none
	reminders        []later.Entry    // those that have been announced
	notes            []waitingNote
	listed           listedMessages // see ScheduledRows
	problems         problemChecks
	linked           []linkedMessage
	resume           resumption
	membersRoom      string    // the room for which loadActiveMembers has last run
	teamsDraft       string    // the last draft of FindTeams
	peerAskedAt      time.Time // when State.Peer was last requested
	typing           typingReports
	peopleSearches   peopleSearches
	givingUp         string      // the room that the user has asked to delete, or to leave permanently, until it is gone
	leaving          state.Names // the rooms that the user has left, and in which the session still has work
	missingRoom      string      // see openPrivateNamesake
	startingGroup    sync.Mutex  // held by the effect that finds or creates a group, so that a repeated command finds it
}

// core holds the data that the components of a Controller (history, read marks, persistence, search) share: the
// state, the session, the description of the user's screen, and the event queue. The components have no access to the
// Controller itself.
type core struct {
	st      *state.State
	effects *Effects
	opts    *Options
	config  profile.Config
	session *client.Session // nil until a login has succeeded
	events  []Event         // front-end events queued until TakeEvents is called

	view       View
	selection  Selection
	attention  userActivity
	staleInput bool // the login or the cluster changed unexpectedly, so typed input must be discarded
	zones      zoneCache
	dnd        dndCache

	deviceOutbox deviceOutbox
	queue        *Queue
}

// View describes the part of a conversation that the front end displays.
type View struct {
	Room     string
	Records  []uint64 // sequence numbers of the records whose last line is on the screen
	Messages []uint64 // the messages of the room and of its open thread that are at least partly visible
	Lines    int      // number of lines that are at least partly visible; the lowest is at Room.Scroll
	Height   int      // rows available; a search fetches twice as many matches
	Gap      SeqRange // missing records between two visible lines; zero if none
	HasSpace bool     // there is empty space above the loaded lines
}

// SeqRange is an inclusive range of sequence numbers.
type SeqRange struct{ From, To uint64 }

// New returns a controller, and resets st to the connect page. The controller keeps all three pointers: it changes st,
// starts work on effects, and only reads opts.
func New(st *state.State, effects *Effects, opts *Options) *Controller {
	now := opts.Now()
	*st = state.State{
		Page: state.PageConnect, Now: now, Login: state.Login{Since: now},
		Notice: textio.OneLine(opts.Warning), Shares: opts.Remote, OmitJoins: opts.OmitJoins, Browser: opts.Browser,
		OpensAtUnread: opts.OpensAtUnread,
	}
	shared := &core{
		st: st, effects: effects, opts: opts,
		selection: Selection{st: st}, attention: userActivity{lastInputAt: now, reportsFocus: opts.ReportsFocus},
	}
	shared.deviceOutbox.pending = map[string]pendingLine{}
	c := &Controller{core: shared, ids: comms.NewIDSource()}
	c.history = historyLoader{core: shared, fillingHole: map[string]bool{}, missedLoaded: func() {
		if c.login.newName {
			c.loadPersonalRoom()
		}
	}}
	shared.queue = newQueue(shared)
	c.input = Input{core: shared, owner: c}
	c.threads = threadLoader{core: shared}
	c.links = previewLoader{core: shared}
	c.reads = readMarks{core: shared}
	c.checks = newUnreadChecks(c)
	c.search = Search{core: shared, viewports: c}
	c.persist = persistence{core: shared, reads: &c.reads, runDetached: opts.RunDetached, cached: map[string]cachedRoom{}}
	if opts.RunDetached == nil {
		c.persist.runDetached = func(work func(ctx context.Context)) {
			effects.Go(func() {
				ctx, cancel := context.WithTimeout(context.WithoutCancel(effects.Ctx), remoteSaveExitTimeout)
				defer cancel()
				work(ctx)
			})
		}
	}
	if !opts.Remote {
		c.zones.system = newSystemZone()
	}
	c.applyConfig(opts.Config)
	return c
}

// Start fills in the connect page, and starts the first login unless the user has to be asked for a name.
func (c *Controller) Start() {
	router, name := strings.Join(c.opts.Routers, ","), c.opts.User
	if !c.opts.Remote && name == "" {
		name = profile.LastUser()
	}
	c.st.Connect = state.Connect{Router: lineedit.NewInput(router), Name: lineedit.NewInput(name)}
	link, _ := access.ParseLink(c.opts.Link) // The zero Link if there is none.
	if link.Code != "" {
		name = cmp.Or(link.User, c.opts.User) // An invitation must not register the last name without asking.
		c.st.Connect = state.Connect{Router: lineedit.NewInput(c.opts.Link), Name: lineedit.NewInput(name)}
	} else if link.Seq > 0 {
		c.linked = []linkedMessage{{room: link.Room, seq: link.Seq, show: c.opts.Show}}
	}
	c.st.Connect.GoTo(state.FieldName)
	switch {
	case c.opts.ShowConnectPage:
	case c.opts.Remote, link.Code != "" && name != "":
		c.LogIn()
	case name != "":
		c.restoreAndLogIn(router, name)
	}
}

// Adopt replaces Start for a front end that has logged in by itself. It waits briefly for the account's room list, which
// decides the initial room. The controller then saves no state. The front end ends with HandOver instead of Finish,
// Stop and Close, and closes the session.
func (c *Controller) Adopt(s *client.Session) {
	c.st.Connect.Router = lineedit.NewInput(strings.Join(c.opts.Routers, ","))
	c.useSession(s)
	if s.Own() && !c.opts.NamedRoomsOnly {
		c.restoreRoomList(loadRemoteState(c.effects.Ctx, s, false).facts)
	}
	c.enterRooms()
}

// Session returns the current session, or nil if there is none. Close closes it.
func (c *Controller) Session() *client.Session { return c.session }

// Search returns the controller's search.
func (c *Controller) Search() *Search { return &c.search }

// Input returns the controller's input.
func (c *Controller) Input() *Input { return &c.input }

// Selection returns the controller's message selection.
func (c *Controller) Selection() *Selection { return &c.selection }

// SetView records what the front end displays, which decides what Maintain loads.
func (c *Controller) SetView(v View) { c.view = v }

// FrameSent records that the current state has been sent to the user's device; see Options.Ping.
func (c *Controller) FrameSent() { c.reads.recordFrame() }

// LoadAround prefetches the active room's missing records above or below the view, after the user has scrolled.
func (c *Controller) LoadAround(above bool) { c.history.loadAround(c.st.Current(), above) }

// ReadAll marks all rooms as read. In a terminal, a second call soon afterwards, or while nothing is unread, undoes that.
func (c *Controller) ReadAll() { c.reads.readAll() }

// Maintain does the work that can wait until a frame is displayed: it loads the records that the view lacks, sends read
// marks to the user's other clients, and saves the state. Call it after every frame and every Tick.
func (c *Controller) Maintain() {
	c.showLinked()
	c.history.loadActive()
	c.checks.schedule()
	c.threads.load()
	c.threads.loadCounts()
	c.history.fillHole()
	c.history.loadToFillScreen()
	c.history.unloadAboveView()
	c.history.dropExpired()
	c.history.loadReplyTargets()
	c.links.load()
	c.history.fetchOwnerRole()
	c.history.reportCaughtUp()
	if !c.opts.KeepsUnread {
		c.reads.syncReadMarks()
		c.reads.storeSeenAhead()
		c.reads.requestReceipt()
	}
	c.announceReminders()
	c.input.maintain()
	c.updateStatus()
	c.reportDraftChange()
	c.maintainPeople()
	c.checkPosting()
	c.checkServerProblems()
	c.shareRoomOrder()
	c.persist.save(false) //nolint:errcheck // save displays errors itself
	c.persist.storeRemoteState()
}

// Stop hands over waiting messages, stores the read marks and ends all background work. cancel must cancel Effects.Ctx. The front end may still
// change drafts, and must then call Close.
func (c *Controller) Stop(cancel context.CancelFunc) {
	defer contain.Recover(cancel) // The state may be broken by an earlier panic, and Close must still run.
	c.persist.save(true)          //nolint:errcheck // save early, as an effect may be slow to end; Close saves again and reports errors
	c.HandOver()
	c.reads.awaitReceipt()
	keepRead := c.reads.prepareStoreRead()
	cancel()
	c.effects.Wait()
	if c.st.Router.Up {
		ctx, stop := context.WithTimeout(context.Background(), exitReadTimeout)
		keepRead(ctx) //nolint:errcheck // the read positions are sent at the next start
		stop()
	}
}

// HandOver gives the messages that wait for slow mode to their shards, which post them after the user has gone.
func (c *Controller) HandOver() {
	for _, r := range c.st.Rooms {
		c.queue.HandOver(r.Name)
	}
}

// Close saves the state, and closes the session and the profile. draftsSaved reports whether all text that the user
// wrote under the open profile was saved. The error describes everything that could not be saved since New.
func (c *Controller) Close() (draftsSaved bool, err error) {
	if c.session != nil {
		defer contain.Recover(func() { err = errors.Join(contain.ErrPanic, c.session.Close()) })
		stored := c.persist.closeSession()
		c.effects.Wait()
		c.persist.saveErrs = errors.Join(c.persist.saveErrs, awaitRemoteState(stored))
	}
	draftsSaved = c.persist.leaveProfile() == nil
	return draftsSaved, c.persist.saveErrs
}

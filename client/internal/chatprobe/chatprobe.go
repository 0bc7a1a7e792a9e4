// Package chatprobe lets the tests of a front end reach into a chat.Controller, to set up situations that are hard to
// produce through a server and to run single steps of its background work. It keeps those hooks out of package chat's
// API. Front ends must not use it outside their tests.
package chatprobe

import (
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// Of returns a probe for a *chat.Controller. Package chat sets it.
var Of func(controller any) Probe

// Probe exposes unexported methods and fields of a controller. A field that is not a pointer is a snapshot, so call
// Of again for each use.
type Probe struct {
	// Hooks for logging in and for opening and joining rooms.
	Resume          func(router, name string)
	LogIn           func(router, name string, persist bool)
	LoginFailed     func(reason error)
	LoginNumber     *int
	RoomsAreListed  *bool
	RoomsListedAt   *time.Time
	Session         **client.Session
	SessionEvents   *<-chan client.Event
	EndSession      func()
	Welcome         func(notice string, isNew bool) // prints the notice of a first login
	OpenFirst       func()
	OpenRoom        func(name string) bool
	HandleJoinError func(room string, err error)
	Evict           func(room string)
	ReadPersonal    func()

	// Hooks for user input, request results and alerts.
	ActiveAt    *time.Time
	StaleInput  *bool
	ApplyConfig func(profile.Config)
	ShowError   func(error)
	PrintResult func(func(context.Context) (string, error))
	KeepEdit    func(room string, fact comms.Fact)
	Alerts      func(before state.State, m client.Message) (ring, show bool)

	// Hooks for loading message history.
	LoadPage       func(q comms.History, timeout time.Duration, then func(error))
	MergePage      func(room string, page comms.HistoryPage) bool
	LoadMissed     func(room string, before uint64, limit int)
	LoadScrolled   func(comms.History)
	LoadToFill     func()
	FillHole       func()
	FillingHole    map[string]bool
	ReportCaughtUp func()
	FetchRole      func()

	// Hooks for sharing read positions with the user's other clients.
	ShareRead      func()
	SharedMarks    comms.Marks
	ResetMarks     func(shared comms.Marks, now time.Time)
	InitReceipt    func(before state.State, room string)
	RequestReceipt func()
	Received       func() state.State
	Pinging        bool

	// Hooks for saving and restoring the client's state.
	OpenProfile  func(place, name string) bool
	LeaveProfile func() error
	Profile      *profile.Profile
	ProfileName  *string
	Save         func(end bool) error
	Saved        func() state.Saved
	SavedAt      *time.Time
	SetCachedAt  func(room string, at time.Time)
	SaveRemotely func() // switches to the in-cluster storage that remote users have
	ForgetClosed func() // makes a second Stop and Close harmless
}

// Constants exposes unexported constants of package chat to tests. Package chat fills it in at init.
var Constants struct {
	CachedRecords     int
	HistoryPage       int
	NoConnection      string
	SaveEvery         time.Duration
	StoreReadMaxDelay time.Duration
	SendReadEvery     time.Duration
	AwayAfter         time.Duration
	RelistInterval    time.Duration
	SearchDebounce    time.Duration
}

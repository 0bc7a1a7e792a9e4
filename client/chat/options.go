package chat

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/people"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
)

// Options configures a Controller.
type Options struct {
	Routers        []string      // router addresses
	TLS            *tls.Config   // nil: no TLS
	Trust          string        // the trust root for TLS, in the form that profile.SaveRouters accepts
	FallbackRouter string        // server to suggest if Routers do not respond; may be empty
	MinTimeout     time.Duration // minimum timeout for logins; 0: the default of a few seconds
	// Dial opens connections to routers and shards; nil means TCP. It is passed on as client.Options.Dial.
	Dial func(ctx context.Context, addr string) (net.Conn, error)

	User            string         // empty: a guest if Remote; otherwise the last username, or else the connect page asks
	Room            string         // the initial room; empty: the last active room, or else that of Config
	RoomIsResumed   bool           // Room was merely open before, so it is not joined if the user has left it since
	LastRoom        string         // the last active room, if the device keeps that itself
	ShowConnectPage bool           // do not log in until Controller.LogIn is called
	Config          profile.Config // the initial configuration; a remote user's saved settings replace it
	Warning         string         // the initial notice, such as a configuration error

	Link              string   // a link to the server in Routers, whose code or message is used; may be empty
	Show              ShowFunc // shows the message of Link
	RoutersAreDefault bool     // the user did not choose Routers, so a link on the connect page selects its own server

	RunsCluster bool     // the process also runs the cluster
	Public      string   // router address for other machines; empty: that of Routers
	Command     string   // the command that starts px, such as ./px; empty: px
	SSH         string   // host, or host:port, of the cluster's SSH gateway; empty: none is known
	Web         string   // URL of the web client; empty: the routers are asked when a link is needed
	Demo        *Demo    // the demo's welcome text; nil unless the client runs under px demo
	Welcome     []string // replaces all text for a new account, and omits a guest's advice; nil: the advice for a terminal
	// BecomeOperator grants the operator role to the session's user. It is nil unless the user runs the cluster.
	BecomeOperator func(ctx context.Context, s *client.Session) error

	// Remote means that the user is not at this machine. The controller then uses no local profile, saves the state in
	// the cluster, and rejects /connect to other servers. It requires LogIn.
	Remote bool
	// Browser means that the remote user has a web browser, and no terminal. Output then has links in place of command
	// lines and router addresses.
	Browser bool
	// LogIn is like client.Connect, but adds the remote user's credentials. It may be called with a name other than
	// User, with a device code, or with Claim set for an unregistered name, in which case its error explains why
	// registration failed.
	LogIn LogInFunc
	// RunDetached runs work that may outlive the controller: saving a remote user's state while the cluster is
	// unavailable. It must return immediately; the work ends when its ctx does. If it is nil, the work gets one second.
	RunDetached func(work func(ctx context.Context))
	// Ping returns once the remote device has received everything that was sent to it. It runs in its own goroutine,
	// and must return an error when the connection ends. If it is nil, displayed messages count as read at once.
	Ping func() error
	TZ   string // the remote device's time zone; empty if it is unknown

	// Profiles is a cache that the controllers of a gateway share. If it is nil, each login has its own.
	Profiles *people.Cache

	ReportsFocus  bool                       // the front end reports window focus through SetFocus; otherwise an idle user counts as away
	OmitJoins     bool                       // joins and leaves add no line to the conversation
	OpensAtUnread bool                       // the front end calls Controller.ResumePoint
	KeyOf         func(action string) string // the key for an action that a notice suggests; nil or "": omit the hint
	ClockLayout   func() string              // the layout of a time of day; nil: that of the configuration
	CanTap        func() bool                // reports whether the user has a touch screen; nil: no

	ProgressInterval time.Duration // the time between the notices of a file transfer; 0: that of a status line
	RegisterWith     string        // what registers a guest's name, such as a command line; empty: /register
	// ShowReminder replaces the notice and the Alert of a reminder that is due. It also gets those from before the login.
	ShowReminder func(later.Entry, comms.Record)
	// WrapCommands replaces some of the operations with which slash commands take effect; nil: none.
	WrapCommands func(command.Program) command.Program

	Limits

	Now    func() time.Time // required
	Logger *slog.Logger     // required
}

// Limits turns off parts of a Controller's work. The zero value suits a user at a screen.
type Limits struct {
	// KeepsUnread means that nothing counts as read: read positions, unread marks and reminders stay as they are.
	KeepsUnread bool
	// NoDraft means that the user cannot correct an entered line. A rejected line is listed as not sent instead.
	NoDraft bool
	// UsernamesOnly keeps display names out of the state, and therefore out of notices. Commands still accept them.
	UsernamesOnly bool
	// NamedRoomsOnly restricts the controller to the rooms that the input names. It loads neither the account's personal
	// room nor the cluster's room list, and opens no other room in place of one that is left or lost.
	NamedRoomsOnly bool
	// NoHistory loads no earlier messages, so that a command without a number cannot choose one of them.
	NoHistory bool
	// Unattended means that no user is present to retry or to read advice. Messages and requests wait for slow mode and
	// for the connection without a limit, and @here and @channel are sent as text, because a shard may reject them.
	Unattended bool
}

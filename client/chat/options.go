package chat

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/people"
	"positivity-exchange/client/profile"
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

	Now    func() time.Time // required
	Logger *slog.Logger     // required
}

package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"sync"
	"time"

	gomail "github.com/wneessen/go-mail"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/notify"
	"positivity-exchange/shard/roomlog"
)

const (
	// maxConnections is how many emails about missed messages a shard sends at the same time. Requests have one more
	// connection, so that they never wait for those.
	maxConnections = 3
	// sendTimeout limits one attempt, including the login.
	sendTimeout = 20 * time.Second
	// idleTimeout is how long an unused connection stays open.
	idleTimeout = 5 * time.Second
	// dialPause follows a failure to connect or log in. Servers ban a client that tries a wrong password for each user.
	dialPause = 10 * time.Second
	// redialInterval is how often a shard that could not connect tries again without an email, so that its fault ends.
	redialInterval = 30 * time.Second
	// failureShown is how long a failure stays in the cluster status if no later email shows that it is fixed.
	failureShown = time.Hour
	// maxCause limits the text from the server in an error, in bytes.
	maxCause = 300
)

// Config holds the cluster settings for email. The zero value disables email.
type Config struct {
	Server   Server
	Password string        // encrypted; see Options.Unseal
	From     string        // the sender's address
	WebURL   string        // of the web client, for links
	Delay    time.Duration // how long a message stays unread before it is mailed
}

func (c Config) isOn() bool { return c.Server != Server{} }

// check returns an error if a setting is missing.
func (c Config) check() error {
	switch {
	case c.From == "":
		return errors.New("the setting email-from is missing")
	case c.WebURL == "":
		return errors.New("no node has a --web-url with https, which the links require")
	case c.Server.user != "" && c.Password == "":
		return errors.New("the setting smtp-password is missing")
	}
	return nil
}

// Options configures a Mailer. All fields are required.
type Options struct {
	Accounts *accounts.Directory
	Config   func() Config                // returns the current settings
	Unseal   func(string) (string, error) // decrypts Config.Password
	Logger   *slog.Logger

	// Line describes a notice in one line. Without withText, it omits the text and the name of a private room.
	Line func(notice notify.Notice, withText bool) string
	// ChangeAccount stores the outcome of an email.
	ChangeAccount func(context.Context, comms.ChangeName) error
}

// Mailer sends a shard's email.
type Mailer struct {
	opts        Options
	timeout     time.Duration // sendTimeout, except in tests
	outage      *roomlog.Outage
	missedTurns chan struct{} // semaphore; see maxConnections
	requestTurn chan struct{} // semaphore
	requests    requests

	mu       sync.Mutex
	idle     []*connection
	failure  error // of the last attempt; nil after a success
	failedAt time.Time
	pausedAt time.Time // when the last dial failed
}

// New returns a Mailer.
func New(opts Options) *Mailer {
	return &Mailer{
		opts: opts, timeout: sendTimeout, outage: roomlog.NewOutage(opts.Logger, "cannot send email", "email works again"),
		missedTurns: make(chan struct{}, maxConnections), requestTurn: make(chan struct{}, 1),
		requests: requests{byID: map[requestID]*Request{}, used: quota{}},
	}
}

// Run closes the idle connections, and notices when the server is back, until ctx ends.
func (m *Mailer) Run(ctx context.Context) {
	for ctxtime.Tick(ctx, idleTimeout) == nil {
		m.closeIdle(idleTimeout)
		m.redial(ctx, time.Now())
	}
	m.closeIdle(0)
}

// redial ends a reported failure to connect or log in, if that works again.
func (m *Mailer) redial(ctx context.Context, now time.Time) {
	config := m.opts.Config()
	m.mu.Lock()
	isDue := m.failure != nil && !m.pausedAt.IsZero() && now.Sub(m.pausedAt) >= redialInterval && now.Sub(m.failedAt) < failureShown
	m.mu.Unlock()
	if !isDue || !config.isOn() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	if c, err := m.connect(ctx, config); err == nil {
		c.close()
		m.observe(nil)
	}
}

// observe records the outcome of an attempt.
func (m *Mailer) observe(err error) {
	m.outage.Observe(err)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure, m.failedAt = err, time.Now()
}

func (m *Mailer) closeIdle(age time.Duration) {
	for {
		c := m.takeIdle(func(c *connection) bool { return time.Since(c.usedAt) >= age })
		if c == nil {
			return
		}
		c.close()
	}
}

// takeIdle removes a matching connection from the idle ones, and returns it, or nil.
func (m *Mailer) takeIdle(matches func(*connection) bool) *connection {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.idle, matches)
	if i < 0 {
		return nil
	}
	c := m.idle[i]
	m.idle = slices.Delete(m.idle, i, i+1)
	return c
}

// Faults returns why email fails, if it does.
func (m *Mailer) Faults(now time.Time) []comms.Fault {
	config := m.opts.Config()
	m.mu.Lock()
	defer m.mu.Unlock()
	failure := config.check()
	if failure == nil && now.Sub(m.failedAt) < failureShown {
		failure = m.failure
	}
	if failure == nil || !config.isOn() {
		return nil
	}
	return []comms.Fault{{
		What:   "cannot send email: " + failure.Error(),
		Remedy: "check the mail server and px config, then run px config test-email ADDRESS; px retries missed messages",
	}}
}

// errRejected wraps the server's answer if that permanently rejects the recipient.
var errRejected = errors.New("the mail server rejects this address")

// send makes one attempt to send a message, and returns the server's answer. The caller holds a turn. The error contains
// no address.
func (m *Mailer) send(ctx context.Context, config Config, msg message) (answer string, err error) {
	attempt, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	if err = config.check(); err == nil {
		answer, err = m.transmit(attempt, config, msg.build(config.From, m.opts.Accounts.TeamName()))
	}
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return "", ctx.Err()
	case attempt.Err() != nil:
		err = fmt.Errorf("the mail server has not answered within %s", m.timeout)
	case rejectsAddress(err):
		return "", fmt.Errorf("%w: %s", errRejected, publicCause(err))
	default:
		err = errors.New(publicCause(err))
	}
	m.observe(err)
	return oneLine(answer), err
}

// transmit sends a message over an idle connection, or a new one.
func (m *Mailer) transmit(ctx context.Context, config Config, msg *gomail.Msg) (answer string, err error) {
	for {
		c := m.takeIdle(func(c *connection) bool { return c.config == config })
		isReused := c != nil
		if !isReused {
			if c, err = m.connect(ctx, config); err != nil {
				return "", err
			}
		}
		if answer, err = c.send(ctx, msg); err == nil {
			m.mu.Lock()
			m.idle = append(m.idle, c)
			m.mu.Unlock()
			return answer, nil
		}
		c.close()
		if !isReused || !isStale(err) {
			return "", err
		}
	}
}

func (m *Mailer) connect(ctx context.Context, config Config) (c *connection, err error) {
	password := ""
	if config.Server.user != "" {
		if password, err = m.opts.Unseal(config.Password); err != nil {
			return nil, fmt.Errorf("smtp-password must be set again: %w", err)
		}
	}
	c, err = dial(ctx, config, password, 2*m.timeout) // The end of ctx comes first, and gives the clearer error.
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pausedAt = time.Time{}
	if err != nil {
		m.pausedAt = time.Now()
	}
	return c, err
}

// isPaused reports whether a dial has just failed.
func (m *Mailer) isPaused() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.pausedAt) < dialPause
}

var (
	// affectedParts matches the recipient and the message ID that the library appends to an error.
	affectedParts = regexp.MustCompile(`, affected (recipient|message).*`)
	anyAddress    = regexp.MustCompile(`[^\s"]*@[^\s"]*`)
)

// publicCause returns an error's text for the cluster status and the log, whose readers must not learn addresses.
func publicCause(err error) string {
	cause := affectedParts.ReplaceAllString(oneLine(err.Error()), "")
	return textfile.Shorten(anyAddress.ReplaceAllString(cause, "…"), maxCause, " …")
}

// note stores the outcome of an email. If that fails, the email is at worst sent again.
func (m *Mailer) note(ctx context.Context, change comms.ChangeName) error {
	err := m.opts.ChangeAccount(ctx, change)
	if err != nil && ctx.Err() == nil {
		m.opts.Logger.Warn("cannot store the outcome of an email", "user", change.User, "err", err)
	}
	return err
}

// team returns the name by which emails refer to this server.
func (m *Mailer) team() string { return cmp.Or(m.opts.Accounts.TeamName(), "px") }

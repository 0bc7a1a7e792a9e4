package jetstreamlog

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Options configures a Log. URL, Cluster and Partitions are required.
type Options struct {
	URL        string   // nats://host[:port][,host...], nearest first; also tls://, ws:// (with a path) and user:password@
	Cluster    string   // prefix of stream names and subjects; letters, digits, '-' and '_'
	Partitions int      // fixed for the lifetime of the cluster
	Replicas   int      // replicas per stream; 0 means 3 on a NATS cluster, else 1, and accepts existing streams with any number
	Existing   bool     // fail instead of creating the log, and accept any number of replicas
	Imports    bool     // open the log for an import; see roomlog.Importing
	Sync       string   // empty means roomlog.SyncFull, which creates no stream unless all servers sync every write
	Monitor    []string // monitoring URLs of all servers (http://host:8222), for roomlog.SyncFull

	Creds string // credentials file (JWT and key)
	NKey  string // seed file of an nkey
	CA    string // CA certificates for verifying the servers
	Cert  string // client certificate file, with Key
	Key   string

	TLSFirst    bool   // begin with the TLS handshake, for servers with handshake_first
	InboxPrefix string // prefix of reply subjects; empty means _INBOX
	Domain      string // JetStream domain of the streams; empty means the servers' own
	StreamSize  string // size limit for each new stream (see ParseSize); empty means none

	Embedded *Embedded // nil unless px runs the servers itself

	// TimeoutFactor multiplies the time limits of calls and requests; 0 means 1. A test that does not retry sets it, so
	// that a busy machine does not fail the test.
	TimeoutFactor int

	Logger  *slog.Logger
	Opening context.Context // cancels Open, which may wait for the servers; may be nil

	replicasNotGiven bool  // Replicas was 0; set by applyDefaults
	streamBytes      int64 // parsed StreamSize, or 0 for no limit; set by applyDefaults
}

// applyDefaults validates the options, sets defaults, and returns the server URLs.
func (o *Options) applyDefaults() ([]string, error) {
	urls, err := serverURLs(o.URL)
	if err != nil {
		return nil, fmt.Errorf("--store %q: %w", o.URL, err)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Opening == nil {
		o.Opening = context.Background()
	}
	o.TimeoutFactor = max(o.TimeoutFactor, 1)
	if !validToken(o.Cluster) {
		return nil, fmt.Errorf("cluster name %q is not valid in a NATS stream name: use letters, digits, '-' and '_'", o.Cluster)
	}
	if o.Partitions < 1 {
		return nil, errors.New("storage requires at least one partition")
	}
	if o.Sync, err = roomlog.ParseSync(o.Sync); err != nil {
		return nil, fmt.Errorf("--sync %q: %w", o.Sync, err)
	}
	if o.StreamSize != "" {
		if o.streamBytes, err = ParseSize(o.StreamSize); err != nil {
			return nil, fmt.Errorf("--nats-stream-size %q: %w", o.StreamSize, err)
		}
	}
	if o.InboxPrefix = strings.TrimSuffix(o.InboxPrefix, "."); !validSubject(o.InboxPrefix) {
		return nil, fmt.Errorf("--nats-inbox-prefix %q is not valid: use a subject without wildcards, such as _INBOX_px", o.InboxPrefix)
	}
	if o.Domain != "" && (strings.Contains(o.Domain, ".") || !validSubject(o.Domain)) {
		return nil, fmt.Errorf("--nats-domain %q is not valid: use the domain that is set in the jetstream block of the NATS servers' configuration", o.Domain)
	}
	if o.Replicas == 0 {
		o.replicasNotGiven, o.Replicas = true, 3
	}
	if o.Replicas < 1 || o.Replicas > 5 {
		return nil, fmt.Errorf("--nats-replicas %d is out of range: use 1, 3 or 5", o.Replicas)
	}
	return urls, nil
}

// acceptsAnyReplicas reports whether existing streams may have another number of replicas than o.Replicas.
func (o Options) acceptsAnyReplicas() bool {
	return o.Existing || o.Embedded != nil || o.replicasNotGiven
}

// validToken reports whether s is valid both as a subject token and as a stream name.
func validToken(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(c rune) bool { return !isTokenChar(c) })
}

// isTokenChar reports whether validToken accepts a character.
func isTokenChar(c rune) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_'
}

// validSubject reports whether s is empty or a subject without wildcards.
func validSubject(s string) bool {
	return s == "" || !strings.ContainsAny(s, "*> \t\r\n") && !slices.Contains(strings.Split(s, "."), "")
}

// apiPrefix returns the subject prefix of the JetStream API.
func (o Options) apiPrefix() string {
	if o.Domain == "" {
		return "$JS.API."
	}
	return "$JS." + o.Domain + ".API."
}

// credentials returns the options that every server connection needs.
func (o Options) credentials(urls []string) ([]nats.Option, error) {
	if o.Embedded != nil {
		return o.Embedded.connectOptions(), nil
	}
	var opts []nats.Option
	if o.Creds != "" {
		opts = append(opts, userCredentials(o.Creds))
	}
	if o.NKey != "" {
		option, err := nkey(o.NKey)
		if err != nil {
			return nil, fmt.Errorf("--nats-nkey %s: %w", o.NKey, err)
		}
		opts = append(opts, option)
	}
	if o.CA != "" || o.Cert != "" || o.Key != "" {
		opts = append(opts, tlsFiles(o.CA, o.Cert, o.Key))
	}
	if o.TLSFirst && !isWebSocket(urls[0]) { // a WebSocket has no greeting before TLS
		opts = append(opts, nats.TLSHandshakeFirst())
	}
	if o.InboxPrefix != "" {
		opts = append(opts, nats.CustomInboxPrefix(o.InboxPrefix))
	}
	if path := commonPath(urls); path != "" { // the WebSocket path also applies to discovered servers
		opts = append(opts, nats.ProxyPath(path))
	}
	return opts, nil
}

// connect connects to one of the servers, and reconnects indefinitely. It calls onDisconnect on each disconnection, and
// onPermissionError on each permission violation.
func connect(urls []string, o Options, onDisconnect func(), onPermissionError func(error)) (*nats.Conn, error) {
	opts, err := o.credentials(urls)
	if err != nil {
		return nil, err
	}
	var lastError string // last error logged on this connection; handlers run serially
	opts = append(opts,
		nats.Name("px room log of "+o.Cluster),
		nats.Timeout(2*time.Second),
		nats.MaxReconnects(-1),
		nats.ReconnectWait(100*time.Millisecond), nats.ReconnectJitter(100*time.Millisecond, 100*time.Millisecond),
		// Keep retrying after an authentication error, since an operator may fix the server.
		nats.IgnoreAuthErrorAbort(),
		// Buffer nothing while reconnecting, so that a failed publish was certainly not stored.
		nats.ReconnectBufSize(-1),
		// Switch servers if the current one stops responding.
		nats.PingInterval(time.Second), nats.MaxPingsOutstanding(2*o.TimeoutFactor),
		// Try the servers in the given order. The operator may list a server on this host first. Depending on it adds
		// no risk, because a failure of the host would stop this process too.
		nats.DontRandomize(),
		nats.DisconnectErrHandler(func(c *nats.Conn, err error) {
			onDisconnect()
			if !c.IsClosed() {
				o.Logger.Warn("connection to the NATS server lost; reconnecting automatically", "err", err)
			}
		}),
		nats.ReconnectHandler(func(c *nats.Conn) {
			lastError = ""
			o.Logger.Info("reconnected to NATS", "addr", Redacted(c.ConnectedUrl()))
			if err := checkConnectedVersion(c); err != nil { // the server may have been replaced
				o.Logger.Error("reconnected to a NATS server whose version is too old: failover may not work", "err", err)
			}
		}),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			if errors.Is(err, nats.ErrPermissionViolation) {
				onPermissionError(err)
			}
			if err.Error() != lastError { // authentication errors repeat several times a second
				lastError = err.Error()
				o.Logger.Warn("NATS", "err", err)
			}
		}),
		// Do not log a deliberate Close.
		nats.NoCallbacksAfterClientClose(),
		nats.ClosedHandler(func(c *nats.Conn) {
			o.Logger.Error("the NATS connection was closed permanently; restart this process", "err", c.LastError())
		}),
	)
	// When hosts boot together, the servers may be busy or start later than px.
	deadline := time.Now().Add(openTimeout)
	waiting := roomlog.NewOutage(o.Logger, "waiting for a NATS server", "")
	for {
		nc, err := nats.Connect(strings.Join(urls, ","), opts...)
		absent := errors.Is(err, nats.ErrNoServers)
		switch {
		case err == nil:
			return nc, nil
		case (absent || isTimeout(err)) && time.Now().Before(deadline):
			waiting.Observe(fmt.Errorf("%w%s", err, o.adviceOnConnect(err)), "addr", Redacted(o.URL))
			if err := ctxtime.Sleep(o.Opening, 100*time.Millisecond); err != nil {
				return nil, err
			}
		case absent:
			return nil, fmt.Errorf("storage at %s: no NATS server responds: check that one is running with JetStream enabled", Redacted(o.URL))
		default:
			return nil, fmt.Errorf("cannot connect to the storage at %s: %w%s", Redacted(o.URL), err, o.adviceOnConnect(err))
		}
	}
}

// isTimeout reports whether err is a network timeout.
func isTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return ok && timeout.Timeout()
}

// adviceOnConnect returns a hint if the first connection may have failed because of a mismatched TLSFirst setting,
// and "" otherwise.
func (o Options) adviceOnConnect(err error) string {
	var noTLS tls.RecordHeaderError
	switch {
	case o.Embedded != nil:
		return ""
	case !o.TLSFirst && (errors.Is(err, io.EOF) || isTimeout(err)):
		return " (if the NATS servers' TLS configuration sets handshake_first, add --nats-tls-first)"
	case o.TLSFirst && errors.As(err, &noTLS):
		return " (the server does not use handshake_first: omit --nats-tls-first)"
	}
	return ""
}

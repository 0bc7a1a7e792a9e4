package jetstreamlog

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// lookFor is how long each other server of the cluster is asked for its version.
const lookFor = time.Second

// updateServers is the way out for a cluster with a server that px cannot use.
const updateServers = "px needs nats-server 2.12.1 or newer on every machine of the NATS cluster: update this one, then start px again"

// checkVersion refuses a server without atomic batches, and 2.12.0, which refuses the batch
// by which a partition is taken from a killed shard. server names it for people. One that
// hides its version passes: making its streams will fail if need be.
func checkVersion(server, version string) error {
	if !isOlder(version, 2, 12, 1) {
		return nil
	}
	return fmt.Errorf("%s is version %s: %s", server, version, updateServers)
}

// isOlder reports whether a server's version is known, and older than another.
func isOlder(version string, than ...int) bool {
	var numbers [3]int
	parts := strings.SplitN(strings.TrimPrefix(version, "v"), ".", 3)
	if len(parts) < 3 {
		return false
	}
	parts[2], _, _ = strings.Cut(parts[2], "-") // "0-RC.1"
	parts[2], _, _ = strings.Cut(parts[2], "+")
	for i, part := range parts {
		n, err := strconv.Atoi(part)
		if err != nil {
			return false
		}
		numbers[i] = n
	}
	return slices.Compare(numbers[:], than) < 0
}

// warnOfErasing warns of a server that can crash when text is erased from a stream with a damaged part. All
// replicas carry that out, so one damaged disk can end them all.
func warnOfErasing(nc *nats.Conn, logger *slog.Logger) {
	if version := nc.ConnectedServerVersion(); isOlder(version, 2, 14, 7) {
		logger.Warn("when somebody deletes a message, NATS servers before 2.14.7 can crash, all at once, if a stream is damaged on one: update them", "addr", Redacted(nc.ConnectedUrl()), "version", version)
	}
}

// checkConnected checks the version of the server that nc is connected to.
func checkConnected(nc *nats.Conn) error {
	return checkVersion("the NATS server at "+Redacted(nc.ConnectedUrl()), nc.ConnectedServerVersion())
}

// checkServers checks the version of every server that can be reached: any of them may
// lead a stream at some time. It asks those in urls and those that the connected server
// tells of. One that does not answer is left out, so that a shard can start while a
// machine is lost.
func checkServers(nc *nats.Conn, urls []string, o Options) error {
	if err := checkConnected(nc); err != nil {
		return err
	}
	warnOfErasing(nc, o.Logger)
	warnIfAnonymous := o.anonymousWarner()
	warnIfAnonymous(nc)
	opts, err := o.credentials(urls)
	if err != nil {
		return err
	}
	opts = append(opts, nats.Name("px asks for the version"), nats.Timeout(lookFor), nats.NoReconnect(),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), nats.NoCallbacksAfterClientClose())
	others := othersThan(nc, urls)
	errs := make([]error, len(others))
	var wg sync.WaitGroup
	for i, server := range others {
		wg.Go(func() {
			other, err := nats.Connect(server, append(slices.Clip(opts), sameCertificate(nc, server))...)
			if err != nil {
				o.Logger.Debug("the version of a NATS server is not known", "addr", Redacted(server), "err", err)
				return
			}
			defer other.Close()
			errs[i] = checkConnected(other)
			warnOfErasing(other, o.Logger)
			warnIfAnonymous(other)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// sameCertificate lets a server that is known by its IP address alone, as servers tell of
// each other, have a certificate for the name of the connected one. NATS clients accept
// that, too.
func sameCertificate(nc *nats.Conn, server string) nats.Option {
	return func(o *nats.Options) error {
		connected, err := url.Parse(nc.ConnectedUrl())
		if _, noTLS := nc.TLSConnectionState(); err != nil || noTLS != nil || net.ParseIP(connected.Hostname()) != nil {
			return nil
		}
		if to, err := url.Parse(server); err != nil || net.ParseIP(to.Hostname()) == nil {
			return nil
		}
		if o.TLSConfig == nil {
			o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		o.TLSConfig.ServerName = connected.Hostname()
		return nil
	}
}

// othersThan lists the URLs of all servers that are known, but for the connected one.
func othersThan(nc *nats.Conn, urls []string) []string {
	connected, err := url.Parse(nc.ConnectedUrl())
	if err != nil {
		return nil
	}
	seen := map[string]bool{connected.Host: true}
	var others []string
	for _, server := range append(slices.Clone(urls), nc.DiscoveredServers()...) {
		u, err := url.Parse(server)
		if err != nil || seen[u.Host] {
			continue
		}
		seen[u.Host] = true
		if u.User == nil {
			u.User = connected.User
		}
		others = append(others, u.String())
	}
	return others
}

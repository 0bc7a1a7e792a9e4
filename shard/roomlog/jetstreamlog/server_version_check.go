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

// versionCheckTimeout limits each connection made to check another server's version.
const versionCheckTimeout = time.Second

// updateServersAdvice is the remedy for an unsupported server version.
const updateServersAdvice = "px needs nats-server 2.12.1 or newer on every host of the NATS cluster: upgrade this server, then restart px"

// checkServerVersion rejects servers without atomic batches, and version 2.12.0, which rejects the batch that takes over a
// killed shard's partition. server describes the server in the error. A server that hides its version passes; if it
// is too old, creating the streams fails instead.
func checkServerVersion(server, version string) error {
	if !isOlder(version, 2, 12, 1) {
		return nil
	}
	return fmt.Errorf("%s is version %s: %s", server, version, updateServersAdvice)
}

// isOlder reports whether version can be parsed and is older than the given one.
func isOlder(version string, than ...int) bool {
	var numbers [3]int
	parts := strings.SplitN(strings.TrimPrefix(version, "v"), ".", 3)
	if len(parts) < 3 {
		return false
	}
	parts[2], _, _ = strings.Cut(parts[2], "-") // drop a pre-release suffix, as in "0-RC.1"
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

// warnIfEraseUnsafe warns about server versions that can crash when erasing from a damaged stream. All replicas
// execute the erasure, so one damaged disk can crash them all.
func warnIfEraseUnsafe(nc *nats.Conn, logger *slog.Logger) {
	if version := nc.ConnectedServerVersion(); isOlder(version, 2, 14, 7) {
		logger.Warn("NATS servers before 2.14.7 can all crash when a message is deleted from a stream with a damaged replica: upgrade them", "addr", Redacted(nc.ConnectedUrl()), "version", version)
	}
}

// checkConnectedVersion checks the version of the server that nc is connected to.
func checkConnectedVersion(nc *nats.Conn) error {
	return checkServerVersion("the NATS server at "+Redacted(nc.ConnectedUrl()), nc.ConnectedServerVersion())
}

// checkAllServerVersions checks the version of every reachable server, both configured and discovered, since any of them may
// become a stream's leader. It skips servers that do not respond, so that a shard can start while a host is down.
func checkAllServerVersions(nc *nats.Conn, urls []string, o Options) error {
	if err := checkConnectedVersion(nc); err != nil {
		return err
	}
	warnIfEraseUnsafe(nc, o.Logger)
	warnIfAnonymous := o.anonymousWarner()
	warnIfAnonymous(nc)
	opts, err := o.credentials(urls)
	if err != nil {
		return err
	}
	opts = append(opts, nats.Name("px version check"), nats.Timeout(versionCheckTimeout), nats.NoReconnect(),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}), nats.NoCallbacksAfterClientClose())
	others := otherServers(nc, urls)
	errs := make([]error, len(others))
	var wg sync.WaitGroup
	for i, server := range others {
		wg.Go(func() {
			other, err := nats.Connect(server, append(slices.Clip(opts), acceptConnectedHostCert(nc, server))...)
			if err != nil {
				o.Logger.Debug("cannot determine the version of a NATS server", "addr", Redacted(server), "err", err)
				return
			}
			defer other.Close()
			errs[i] = checkConnectedVersion(other)
			warnIfEraseUnsafe(other, o.Logger)
			warnIfAnonymous(other)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// acceptConnectedHostCert lets a server that is known only by IP address, as discovered servers are, present a certificate
// for the connected server's host name. The NATS client does the same.
func acceptConnectedHostCert(nc *nats.Conn, server string) nats.Option {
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

// otherServers returns the URLs of all known servers except the connected one.
func otherServers(nc *nats.Conn, urls []string) []string {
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

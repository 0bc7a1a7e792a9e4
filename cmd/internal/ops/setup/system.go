package setup

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/ctxtime"
)

const (
	certificateTimeout = 90 * time.Second // for the gateway's first certificate
	gatewayTimeout     = 15 * time.Second // for a restarted gateway to serve a URL
	pollInterval       = 250 * time.Millisecond
)

// System is a Host for the steps that involve systemd and the gateway, and for those of its Disk.
type System struct{ Disk }

// Do executes a step.
func (s System) Do(ctx context.Context, step Step) error {
	switch step.Op {
	case Systemctl:
		return systemctl(ctx, step.Args)
	case AwaitCertificate:
		return awaitCertificate(ctx, step.Args[0])
	case AwaitGateway:
		return awaitGateway(ctx, step.Args[0], step.Args[1])
	}
	return s.Disk.Do(ctx, step)
}

func systemctl(ctx context.Context, args []string) error {
	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	if err != nil {
		first, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
		return fmt.Errorf("systemctl %s failed (%w): %s", strings.Join(args, " "), err, strings.TrimSuffix(first, "."))
	}
	return nil
}

func awaitCertificate(ctx context.Context, file string) error {
	ctx, cancel := context.WithTimeout(ctx, certificateTimeout)
	defer cancel()
	for ctxtime.Sleep(ctx, pollInterval) == nil {
		if exists(file) {
			return nil
		}
	}
	return fmt.Errorf("the server runs, but has no certificate for %s; journalctl -u px-web shows why. "+
		"Check that the name points to this server and that port 443 is open, and then repeat this command", filepath.Base(file))
}

// awaitGateway waits until the list of URLs at address has link.
func awaitGateway(ctx context.Context, address, link string) error {
	ctx, cancel := context.WithTimeout(ctx, gatewayTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	_, request.Host, _ = strings.Cut(link, "://")
	host := hostOf(link)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		ServerName: host, InsecureSkipVerify: true, //nolint:gosec // this host need not trust a private authority
		VerifyConnection: func(s tls.ConnectionState) error { return s.PeerCertificates[0].VerifyHostname(host) },
	}}}
	for {
		response, err := client.Do(request)
		if err == nil {
			body, _ := io.ReadAll(response.Body) // An incomplete list lacks the URL.
			response.Body.Close()
			if slices.Contains(strings.Fields(string(body)), link) {
				return nil
			}
			err = fmt.Errorf("it responds with status %d", response.StatusCode)
		}
		if ctxtime.Sleep(ctx, pollInterval) != nil {
			return fmt.Errorf("the gateway does not serve %s: %w; see journalctl -u px-web", link, err)
		}
	}
}

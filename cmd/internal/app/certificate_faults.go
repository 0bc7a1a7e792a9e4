package app

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	certificateCheckInterval = 5 * time.Second
	// acmeFailureLifetime outlasts the time between a gateway's reports. An older file is from a name or a gateway that
	// is no longer in use.
	acmeFailureLifetime = 30 * time.Minute
)

// watchCertificates reports the ACME failures of a web gateway with the same data directory, until ctx is cancelled.
func (m *node) watchCertificates(ctx context.Context) error {
	for {
		m.health.Set("acme", certificateFaults(m.cfg.Data, time.Now())...)
		if err := ctxtime.Tick(ctx, certificateCheckInterval); err != nil {
			return err
		}
	}
}

func certificateFaults(data string, now time.Time) (faults []comms.Fault) {
	if data == "" {
		return nil
	}
	dir := os.DirFS(filepath.Join(data, machine.ACMEDir))
	files, _ := fs.Glob(dir, "*/*"+machine.ACMEFailingSuffix) // The pattern is valid.
	for _, file := range files {
		if info, err := fs.Stat(dir, file); err != nil || now.Sub(info.ModTime()) > acmeFailureLifetime {
			continue
		}
		host := strings.TrimSuffix(path.Base(file), machine.ACMEFailingSuffix)
		faults = append(faults, comms.Fault{
			What: "the certificate for " + host + " cannot be obtained or renewed",
			Remedy: "journalctl -u px-web shows why; check that the name points to this server and that port 443 is open, " +
				"or retire the name if it is an old one",
		})
	}
	return faults
}

package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// loadSecret reads or generates the cluster secret, and warns about unsafe setups.
func (m *node) loadSecret() error {
	secret, created, err := membership.LoadSecret(m.cfg.Data, m.cfg.SecretFile, m.cfg.Secret)
	if err != nil {
		return err
	}
	if created {
		m.logger.Info("created the cluster secret", "dir", m.cfg.Data)
	}
	// This is only a warning: with NATS storage, the directory may hold an earlier cluster's secret.
	if membership.OtherSecret(m.cfg.Data, secret) {
		m.logger.Warn("the configured secret differs from the one in the data directory: nodes that use the data directory's secret form a separate cluster", "dir", m.cfg.Data)
	}
	m.warnIfExposed()
	m.secret, m.keys = secret, KeysOf(secret)
	m.appliedSecret.Store(&secret)
	return nil
}

// warnIfExposed warns if other system users can read the secret file.
func (m *node) warnIfExposed() {
	if file := membership.ExposedSecret(m.cfg.Data, m.cfg.SecretFile, m.cfg.Secret); file != "" {
		m.logger.Warn("other users of this host can read the cluster secret, which grants operator access: restrict it with chmod 600", "file", file)
	}
}

// KeysOf returns keys that sign with the current secret, and also accept the next or former one during a rotation.
func KeysOf(secret membership.Secret) comms.Keys {
	keys := comms.NewKeys(secret.Present)
	keys.Replace(secret.Present, secret.Others()...)
	return keys
}

// reloadSecret rereads the secret file, and applies what px secret has written there. It returns an error if the node
// has missed a rotation. A secret from PX_SECRET never changes.
func (m *node) reloadSecret(ctx context.Context) error {
	secret, err := membership.ReadSecret(m.cfg.Data, m.cfg.SecretFile, m.cfg.Secret)
	var faults []comms.Fault
	switch {
	case errors.Is(err, fs.ErrNotExist): // Keep the current secret. The node reports the missing file when it next starts.
	case err != nil:
		faults = append(faults, comms.Fault{
			What:   "the secret file is unreadable, so this node misses rotations: " + err.Error(),
			Remedy: "copy the secret file from a working node, and make it readable by the user that runs px",
		})
	case secret.Equal(m.secret):
	case !m.isRotationRecorded(ctx, KeysOf(secret).Secrets()): // The file was edited by hand; clients would mistake a node with that secret for another cluster's.
		faults = append(faults, comms.Fault{
			What:   "the secret file was edited, but px uses the old secret until it restarts",
			Remedy: "restore the secret file from another node; to change the secret, use px secret rotate",
		})
	default:
		if err := m.cluster.SetSecret(secret); err != nil {
			return err
		}
		m.keys.Replace(secret.Present, secret.Others()...)
		m.secret = secret
		m.appliedSecret.Store(&secret)
		m.logger.Info("reloaded the cluster secret", "accepted", 1+len(secret.Others()))
		m.warnIfExposed() // A copied file may have different permissions.
	}
	m.health.Set("secret", faults...)
	if m.accounts.HasMissedSecret(m.keys.Secrets()) {
		return m.checkSecret(ctx)
	}
	return nil
}

// isRotationRecorded reports whether px secret has recorded these secrets in the cluster, which it does before it
// writes the file. It returns false for an older file that was copied back, because such a file lacks the secret with
// which the cluster now signs.
func (m *node) isRotationRecorded(ctx context.Context, secrets string) bool {
	knows := func() bool { return m.accounts.Cluster(secrets) != "" && !m.accounts.HasMissedSecret(secrets) }
	if !knows() {
		m.accounts.read(ctx) //nolint:errcheck // watchAccounts logs the error
	}
	return knows()
}

// checkSecretInterval is the time between two calls of checkSecret while this node's secret differs from the one
// recorded in the cluster. The two differ permanently if a backup was restored with another secret.
const checkSecretInterval = 5 * time.Second

// checkSecret returns an error if a shard on the same storage rejects this node's secret, or signs with one that this
// node lacks. The second test is needed because shards accept the former secret until px secret drop.
func (m *node) checkSecret(ctx context.Context) error {
	if time.Since(m.secretChecked) < checkSecretInterval {
		return nil
	}
	m.secretChecked = time.Now()
	entries, err := m.log.Entries(ctx)
	if err != nil {
		return nil // watchAccounts reports storage errors.
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	refusals := make([]error, len(entries))
	var asking sync.WaitGroup
	for i, e := range entries {
		if e.Boot == m.boot || e.Role != string(membership.RoleShard) || m.cluster.Alive(e.Boot) { // A shard that gossips with this node must have the same secret.
			continue
		}
		asking.Go(func() {
			answer, err := m.peers.Call(ctx, e.Client, comms.Status{})
			refused := (*comms.Error)(nil)
			if errors.As(err, &refused) && refused.Code == comms.CodeBadTicket || m.signsWithUnknownSecret(answer) {
				place := cmp.Or(membership.SecretFile(m.cfg.Data, m.cfg.SecretFile, m.cfg.Secret), "PX_SECRET")
				refusals[i] = fmt.Errorf("the cluster secret was rotated, and shard %s no longer uses the secret in %s: copy the current secret from a running node, then restart px", e.Name, place)
			}
		})
	}
	asking.Wait()
	return cmp.Or(refusals...)
}

// signsWithUnknownSecret reports whether a shard's reply to comms.Status shows that it signs with a secret that this
// node lacks.
func (m *node) signsWithUnknownSecret(answer comms.Event) bool {
	report, _ := answer.(comms.StatusReport)
	return len(report.Members) == 1 && report.Members[0].Secrets != "" &&
		!slices.Contains(strings.Fields(m.keys.Secrets()), strings.Fields(report.Members[0].Secrets)[0])
}

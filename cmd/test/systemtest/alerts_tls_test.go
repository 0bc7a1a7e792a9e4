package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// signFor replaces the cluster's certificate with one for host that is valid for d.
func (c *tlsCluster) signFor(host string, d time.Duration) {
	c.t.Helper()
	if _, err := c.authority.Sign(time.Now().Add(d), host); err != nil {
		c.t.Fatal(err)
	}
}

// withCopiedFiles returns the same cluster with a copy of its TLS files, for nodes that must not see later changes.
func (c *tlsCluster) withCopiedFiles() *tlsCluster {
	c.t.Helper()
	other, dir := *c, c.t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Dir(c.files.Cert))); err != nil {
		c.t.Fatal(err)
	}
	for _, file := range []*string{&other.files.Cert, &other.files.Key, &other.files.CA} {
		*file = filepath.Join(dir, filepath.Base(*file))
	}
	return &other
}

// expireAt gives a node a short-lived certificate, and waits until the router reports it as expired.
func (c *tlsCluster) expireAt(member, router *process) {
	c.t.Helper()
	ctx := testContext(c.t)
	for lasts := 2 * time.Second; !strings.Contains(metricsOf(router), `fault="the TLS certificate has expired`); lasts *= 2 {
		c.signFor("127.0.0.1", lasts) // A busy node may read it too late, and then rejects it.
		member.signal(syscall.SIGHUP)
		if sleep(ctx, lasts); ctx.Err() != nil {
			c.t.Fatal("no certificate has expired")
		}
	}
}

// TestLongAlertsOfCertificates gives one of two routers an unusable certificate, removes its CA file, and lets its
// certificate expire. Then a shard's certificate expires. All test certificates expire within a day.
func TestLongAlertsOfCertificates(t *testing.T) {
	testlevel.Long(t)
	requirePromtool(t)
	t.Parallel()
	c := newTLSCluster(t)
	c.signFor("127.0.0.1", 20*time.Hour)
	kept := c.withCopiedFiles()
	s1 := kept.shard("s1")
	r1, r2 := kept.startRouter(), c.startRouter()
	now := func() replay {
		return replayOf(repeatScrape(longestWait, scrape{"r1": metricsOf(r1), "r2": metricsOf(r2)}))
	}
	awaitHealthy(t, r1)

	c.signFor("px.test", 20*time.Hour)
	r2.signal(syscall.SIGHUP)
	awaitMetric(t, r2, `px_fault\{.*is not for 127.0.0.1.*`)
	awaitAlerts(t, now, "PxCertificateExpires", "PxNewCertificateUnused")

	c.signFor("127.0.0.1", 20*time.Hour)
	if err := os.Rename(c.files.CA, c.files.CA+".away"); err != nil {
		t.Fatal(err)
	}
	r2.signal(syscall.SIGHUP)
	awaitMetric(t, r2, `px_fault\{.*the new CA certificates.*`)
	awaitAlerts(t, now, "PxCertificateExpires", "PxOtherFault")
	if err := os.Rename(c.files.CA+".away", c.files.CA); err != nil {
		t.Fatal(err)
	}

	c.expireAt(r2, r2)
	awaitAlerts(t, now, "PxCertificateExpires", "PxCertificateExpired", "PxRouterNotReady")

	// A router that starts now cannot connect to the shard, so the shard cannot report its expired certificate.
	c.signFor("127.0.0.1", 20*time.Hour)
	s2 := c.shard("s2")
	awaitHealthyMetrics(t, r1, 2)
	s1.signal(syscall.SIGTERM)
	<-s1.exited
	c.expireAt(s2, r1)
	late := kept.startRouter()
	awaitMetric(t, late, `px_fault\{.*shard s2 cannot be reached.*`)
	expectAlerts(t, late, "PxCertificateExpires", "PxCertificateExpired", "PxNotReady")
}

// TestAlertForUntrustedCertificate starts a router with such a certificate. The router is also not ready,
// because it has no shard.
func TestAlertForUntrustedCertificate(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	c := newTLSCluster(t)
	c.signFor("127.0.0.1", 20*time.Hour)
	c.files.CA = newTLSCluster(t).files.CA
	expectAlerts(t, c.startRouter(), "PxCertificateUntrusted", "PxCertificateExpires", "PxNotReady")
}

package systemtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestAlertsOfWebGatewayAndFileSpace changes single values in the metrics of a real gateway and router.
func TestAlertsOfWebGatewayAndFileSpace(t *testing.T) {
	requirePromtool(t)
	c := useSharedCluster(t)
	t.Parallel()
	unreachable := "https://" + freeAddr(t)
	gateway := startWeb(t, t.TempDir(), c.router, "--secret-file", c.dir+"/secret", "--http", "127.0.0.1:0",
		"--url", "https://chat.px.test", "--acme", "--acme-directory", unreachable)
	failing := awaitMetrics(t, gateway, "a failed order", func(m string) bool { return strings.Contains(m, "\npx_web_acme_failing 1") })
	with := func(metrics, name, value string) string {
		return regexp.MustCompile(`(?m)^`+name+` .*`).ReplaceAllString(metrics, name+" "+value)
	}
	well := with(with(failing, "px_web_acme_failing", "0"), "px_web_certificate_days", "60")
	steady := func(metrics string) recording { return repeatScrape(longestWait, scrape{"r1": metrics}) }
	const router = "px_ready 1\npx_file_bytes 0\npx_file_space_bytes 100\n"
	expect := func(router string, web recording, alerts ...string) {
		t.Helper()
		r := replayOf(steady(router))
		r.jobs["px_web"], r.queries = web, firing(alerts...)
		if err := r.run(t); err != nil {
			t.Errorf("%q: %v", alerts, err)
		}
	}
	expect(with(with(router, "px_file_bytes", "5"), "px_file_space_bytes", "0"), steady(well))
	expect(router, steady(failing), "PxWebCertificateNotIssued")
	expect(with(router, "px_file_bytes", "95"), steady(""), "PxFileSpaceLow", "PxWebGatewayDown")
	troubled := with(with(well, "px_web_certificate_days", "3"), "px_web_sessions", "950")
	troubled = strings.Replace(troubled, "px_web_acme_failing 0\n", "", 1) // as with --tls-cert
	crashed := slices.Concat(steady(troubled)[4:], steady(with(troubled, "px_web_panics_total", "1"))[:4])
	expect(router, crashed, "PxWebCertificateExpires", "PxWebSessionsLow", "PxWebSessionCrashed")
}

package systemtest

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestWebhookCreateListRevoke covers both operators and the account's owner.
func TestWebhookCreateListRevoke(t *testing.T) {
	c, home := useSharedCluster(t, "alarms"), t.TempDir()
	t.Parallel()
	step := func(router, want string, code int, args ...string) (out string) {
		t.Helper()
		args = append([]string{args[0], "--router", router}, args[1:]...)
		await(t, "answer to px "+strings.Join(args, " "), func() bool { // On a busy machine, the accounts may briefly have no owner.
			var got int
			out, got = pxInHome(home, args...)
			if got != code && regexp.MustCompile("just now|try again|only operators").MatchString(out) { // The router may not know the new operator yet.
				return false
			}
			if got != code || !strings.Contains(out, want) {
				t.Fatalf("px %s: got %d, %s", args, got, out)
			}
			return true
		})
		return out
	}
	link := regexp.MustCompile(`http://\S+`)

	step(c.relay, "--webhook-url", exitFailed, "webhook", "create", "--data", c.dir, "siren", "alarms")
	step(c.router, "there is no room #alarm; create it first with px create alarm", exitFailed, "webhook", "create", "--data", c.dir, "siren", "alarm")
	siren := link.FindString(step(c.router, "a message from siren", 0, "webhook", "create", "--data", c.dir, "siren", "#alarms"))
	if status, answer := request(t, http.MethodPost, siren, "", "the fridge is warm"); status != http.StatusOK || answer != "ok" {
		t.Errorf("got %d, %s", status, answer)
	}
	step(c.router, "siren: the fridge is warm", 0, "tail", "--no-follow", "--room", "alarms")
	step(c.router, "hook-alarms  posts to #alarms", 0, "device", "--data", c.dir, "list", "siren")
	step(c.router, "revoked ", 0, "device", "--data", c.dir, "remove", "siren", "hook-alarms")
	await(t, "refusal of the hook", func() bool {
		status, _ := request(t, http.MethodPost, siren, "", "x")
		return status == http.StatusNotFound
	})

	step(c.router, "registered ", 0, "user", "register", "warden")
	step(c.router, "only operators may do that", exitFailed, "webhook", "create", "--user", "warden", "klaxon", "alarms")
	step(c.router, "", 0, "operator", "--data", c.dir, "add", "warden")
	step(c.router, "a message from klaxon", 0, "webhook", "create", "--user", "warden", "klaxon", "alarms")
	step(c.router, "posts to #alarms", 0, "device", "--user", "warden", "list", "klaxon")
	step(c.router, "revoked ", 0, "device", "--user", "warden", "remove", "klaxon", "hook-alarms")
	vault := strings.TrimSpace(step(c.router, "vault~", 0, "create", "--user", "warden", "--private", "vault"))
	step(c.router, "", 0, "send", "--user", "warden", "--room", vault, "the key is under the mat")
	step(c.router, "there is no room", exitFailed, "webhook", "create", "warden", "vault~abcdefgh")
	step(c.router, "", 0, "create", "--user", "warden", "disused")
	step(c.router, "", 0, "room", "--user", "warden", "disused", "close", "--yes")
	step(c.router, "was deleted", exitFailed, "webhook", "create", "--user", "warden", "klaxon", "disused")
	made := step(c.router, "warden can read", 0, "webhook", "create", "--read", "warden", vault)
	step(c.router, "reader-private  reads a private room", 0, "device", "--secret-file", filepath.Join(c.dir, "secret"), "list", "warden")
	secret, address := regexp.MustCompile(`(?m)^[a-z0-9]{26}$`).FindString(made), link.FindString(made)
	if status, read := request(t, http.MethodGet, address, secret, ""); status != http.StatusOK || !strings.Contains(read, "under the mat") {
		t.Errorf("with the secret: got %d, %s", status, read)
	}
	if status, read := request(t, http.MethodGet, address, "", ""); status != http.StatusNotFound {
		t.Errorf("without: got %d, %s", status, read)
	}
}

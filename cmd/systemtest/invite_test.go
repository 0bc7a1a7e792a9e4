package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
)

// awaitOutput runs px until it exits with the code and prints the text, and returns the output. Nodes learn of account
// changes with a delay.
func awaitOutput(t *testing.T, home string, code int, want string, args ...string) (out string) {
	t.Helper()
	await(t, strings.Join(args, " ")+": "+want, func() bool {
		var got int
		out, got = pxInHome(home, args...)
		return got == code && strings.Contains(strings.Join(strings.Fields(out), " "), want)
	})
	return out
}

func TestInvitationsAreListedAndRevoked(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	people := func(code int, want, args string) string {
		t.Helper()
		return awaitOutput(t, home, code, want, append([]string{"people", "--router", router, "--data", dir}, strings.Fields(args)...)...)
	}
	ada := newTerminal(t).client("ada", 140, 30, "--router", router, "--user", "ada", "--room", "general")
	ada.seeRegistered("ada")
	for _, args := range []string{"claim eve", "claim bob", "appoint ada", "appoint eve", "door invited"} {
		people(0, "", args)
	}
	invite := func(args string) string { return strings.Fields(people(0, "good for", args))[0] }
	eves := invite("--user eve --places 50 invite")
	var listed comms.Invitation
	if err := json.Unmarshal([]byte(people(0, `"uses":50`, "--json invite list")), &listed); err != nil {
		t.Fatal(err)
	}
	if out := people(0, "ID BY", "--user bob invite list"); strings.Contains(out, listed.ID) {
		t.Errorf("bob sees eve's invitation:\n%s", out)
	}
	people(exitFailed, "no invitation that you may revoke", "--user bob invite revoke "+listed.ID)

	people(0, "", "block eve")
	people(0, "suspended: its author is blocked", "invite list")
	people(exitFailed, "revoked or suspended", "claim --code "+eves+" mia")

	ada.line("/newcomer list")
	ada.seeText(listed.ID + " by eve, 0 of 50 used")
	ada.line("/newcomer revoke " + listed.ID)
	ada.seeText("The invitation is revoked.")
	people(0, "", "unblock eve")
	people(0, "revoked", "invite revoke "+invite("invite"))
	if out := people(0, "", "--json invite list"); out != "" {
		t.Errorf("after both were revoked, the list is %q", out)
	}
	audit := strings.Join(strings.Fields(awaitOutput(t, home, 0, "", "audit", "--router", router, "--data", dir)), " ")
	if !strings.Contains(audit, "ada revoked invitation "+listed.ID) || strings.Count(audit, "revoked invitation") != 2 {
		t.Errorf("the audit log does not have exactly the two revocations: %s", audit)
	}
}

func TestReportsSkipOwnersWhoCannotLogIn(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	run := func(command, args string) {
		t.Helper()
		awaitOutput(t, home, 0, "", append([]string{command, "--router", router, "--data", dir}, strings.Fields(args)...)...)
	}
	for _, user := range []string{"ada", "eve", "olga", "otto"} {
		drainEvents(connectWithKey(t, user, newKey(t), router))
	}
	bob := connectWithKey(t, "bob", newKey(t), router)
	drainEvents(bob)
	run("room", "general owner ada")
	run("room", "general owner eve")
	run("people", "appoint olga")
	run("people", "appoint otto")
	if err := bob.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	message, err := bob.Send(t.Context(), "general", "spam")
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		change string
		want   []string // nil: the report fails
	}{
		{"block eve", []string{"ada"}},
		{"code ada", []string{"olga", "otto"}}, // ada has no device left
		{"block olga", []string{"otto"}},
		{"block otto", nil},
	} {
		run("people", step.change)
		if told, err := bob.Report(testContext(t), "general", message.Seq, ""); !slices.Equal(told, step.want) || (err != nil) != (step.want == nil) {
			t.Errorf("after %s: reported to %v, %v; want %v", step.change, told, err, step.want)
		}
	}
}

func TestPushFailuresAreShownWithoutTokens(t *testing.T) {
	t.Parallel()
	const operatorToken, userToken = "tk_operator0secret", "tk_user0secret"
	var accepted atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+operatorToken {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		accepted.Add(1)
	}))
	defer server.Close()
	dir, host := t.TempDir(), strings.TrimPrefix(server.URL, "http://")
	tokens := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(tokens, fmt.Appendf(nil, "%s %s\n", server.URL, operatorToken), 0o600); err != nil {
		t.Fatal(err)
	}
	shard := startShard(t, dir, "s1", "--phones", host, "--push-token-file", tokens, "--log-level", "debug")
	router := startRouter(t, dir).addr("client")
	ada := newTerminal(t).client("ada", 200, 30, "--router", router, "--user", "ada", "--room", "general")
	ada.seeRegistered("ada")

	ada.line("/phone http://:" + userToken + "@" + host + "/k3f9q2x7")
	failure := "push notifications to " + host + " fail: the access token"
	ada.seeText("Your " + failure)
	ada.seeText("***@" + host)
	ada.see("a screen without the token", func(screen string) bool { return !strings.Contains(screen, userToken) })
	status := awaitOutput(t, t.TempDir(), 0, failure, "status", "--router", router)
	if shown := status + shard.log(); strings.Contains(shown, "secret@") || strings.Contains(shown, "tk_") || strings.Contains(shown, "k3f9q2x7") {
		t.Errorf("the status or the log reveals a token or the topic:\n%s", shown)
	}

	ada.line("/phone " + server.URL + "/k3f9q2x7")
	await(t, "a post with the operator's token", func() bool { return accepted.Load() == 1 })
	await(t, "a status without the failure", func() bool {
		out, _, _ := px("status", "--router", router)
		return strings.Contains(out, "s1") && !strings.Contains(out, "push")
	})
}

package systemtest

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestReadTokenSharesTheBanOfItsCreator(t *testing.T) {
	const room, creator = "tokenban", "tokenmaker"
	c := useSharedCluster(t, room)
	t.Parallel()
	operate := func(args ...string) { mustPx(t, 0, append(args, "--data", c.dir, "--router", c.router)...) }
	operator := registerUsers(t, c.router, creator)[creator]
	operate("operator", "add", creator)
	token, err := operator.NewHook(testContext(t), "tokenwall", room, true)
	if err != nil {
		t.Fatal(err)
	}
	stream := openStream(t, token.Address, token.Secret, "")
	sendMessages(t, c.router, room, "allowed")
	if read, found := readUntil(t, stream, "allowed"); !found {
		t.Fatalf("the stream ended early: %s", read)
	}

	operate("room", room, "ban", creator)
	sendMessages(t, c.router, room, "forbidden")
	if read, found := readUntil(t, stream, "forbidden"); found {
		t.Errorf("the stream goes on: %s", read)
	}
	if status, read := request(t, http.MethodGet, token.Address, token.Secret, ""); status != http.StatusNotFound {
		t.Errorf("during the ban: got %d and %s, want 404", status, read)
	}
	for _, closed := range []string{room, "ada+tokenwall", "board~k3f9q2x7"} {
		_, err := operator.NewHook(testContext(t), "tokenwall", closed, false)
		if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Code != comms.CodeNotAllowed {
			t.Errorf("a webhook that posts in %s, which its creator cannot read: got %v", closed, err)
		}
	}
	operate("room", room, "unban", creator)
	if status, read := request(t, http.MethodGet, token.Address, token.Secret, ""); status != http.StatusOK {
		t.Errorf("after the ban: got %d and %s, want 200", status, read)
	}
}

func TestCommandsListTheWebhooksThatOutlastAnOperator(t *testing.T) {
	const room, creator, colleague, member = "outlast", "outlastmaker", "outlastmod", "outlastuser"
	c := useSharedCluster(t, room)
	t.Parallel()
	operate := func(args ...string) (stdout, stderr string) {
		return mustPx(t, 0, append(args, "--data", c.dir, "--router", c.router)...)
	}
	users := registerUsers(t, c.router, creator, colleague, member)
	operate("operator", "add", creator)
	operate("operator", "add", colleague)
	for _, reads := range []bool{false, true} {
		if _, err := users[creator].NewHook(testContext(t), "outlastbot", room, reads); err != nil {
			t.Fatal(err)
		}
	}

	const want = "outlastbot hook-outlast (posts to #outlast, created by outlastmaker)"
	for _, command := range [][]string{{"operator", "remove"}, {"user", "block"}, {"user", "delete", "--yes"}} {
		stdout, stderr := operate(append(command, creator)...)
		if !strings.Contains(stderr, want) || strings.Contains(stderr, "reader-") {
			t.Errorf("px %s: got %q, want only %q listed", command, stderr, want)
		}
		if strings.Contains(stdout, "outlastbot") {
			t.Errorf("px %s: got the list on standard output: %s", command, stdout)
		}
	}
	if got, err := users[colleague].RemainingWebhooks(testContext(t), creator); len(got) != 1 {
		t.Errorf("for an operator: got %v and %v, want one webhook", got, err)
	}
	if got, err := users[member].RemainingWebhooks(testContext(t), creator); err == nil {
		t.Errorf("for a member: got %v, want an error", got)
	}
}

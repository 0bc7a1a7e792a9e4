package systemtest

import (
	"net/http"
	"testing"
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
	operate("room", room, "unban", creator)
	if status, read := request(t, http.MethodGet, token.Address, token.Secret, ""); status != http.StatusOK {
		t.Errorf("after the ban: got %d and %s, want 200", status, read)
	}
}

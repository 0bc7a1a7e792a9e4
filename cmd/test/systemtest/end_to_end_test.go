package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestChatSurvivesAJoinAndAKill follows the README. It is the only test of this package that go test ./... runs.
func TestChatSurvivesAJoinAndAKill(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	startShard(t, dir, "s2")
	router := startRouter(t, dir)
	room := roomOfLastShard("s1", "s2", "s3")
	bob := connectTo(t, "bob", router.addr("client"))
	if err := bob.Create(testContext(t), room, ""); err != nil {
		t.Fatal(err)
	}
	if err := bob.Join(testContext(t), room, nil); err != nil {
		t.Fatal(err)
	}

	input, keyboard, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close()
	defer keyboard.Close()
	ada := exec.Command(pxBinary(), "client", "--plain", "--router", router.addr("client"), "--user", "ada", "--room", room)
	ada.Stdin = input
	if _, _, err := spawn(t, ada); err != nil {
		t.Fatal(err)
	}
	var sent []string
	send := func(text string) {
		t.Helper()
		sent = append(sent, text)
		fmt.Fprintln(keyboard, text)
		got := awaitEvent(t, bob, func(m client.Message) bool { return m.Kind == comms.KindMessage })
		if got.Content != text {
			t.Fatalf("bob received %q, want %q", got.Content, text)
		}
	}

	send("on two shards")
	joined := startShard(t, dir, "s3")
	await(t, "the room's move to s3", func() bool { return ownerOf(t, router, room) == "s3" })
	send("on the shard that joined")
	joined.kill()
	send("after the kill")
	if got := storedTexts(t, router.addr("client"), room, len(sent)); !slices.Equal(got, sent) {
		t.Errorf("stored %q, want %q", got, sent)
	}
}

// roomOfLastShard returns the name of a room that a cluster of these shards assigns to the last one.
func roomOfLastShard(names ...string) string {
	var shards []membership.Member
	for _, name := range names {
		shards = append(shards, membership.Member{Name: name})
	}
	table := membership.NewTable(shards)
	for i := 0; ; i++ {
		room := fmt.Sprint("room-", i)
		if owner, _ := table.Owner(membership.Partition(room)); owner.Name == names[len(names)-1] {
			return room
		}
	}
}

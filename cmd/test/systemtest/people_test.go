package systemtest

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// team is a cluster with accounts, for the tests of profiles, groups and adding users.
type team struct {
	t           *testing.T
	dir, router string
	nodes       []*process // the shards, and then the router
	users       map[string]*client.Session
}

// startTeam starts a cluster in dir with a shard for each name.
func startTeam(t *testing.T, dir string, shards []string, shardFlags ...string) *team {
	c := &team{t: t, dir: dir, users: map[string]*client.Session{}}
	for _, name := range shards {
		c.nodes = append(c.nodes, startShard(t, dir, name, shardFlags...))
	}
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--webhook-listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	c.nodes, c.router = append(c.nodes, router), router.addr("client")
	awaitShards(t, c.router, len(shards))
	return c
}

func (c *team) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// admin runs a command with the cluster secret.
func (c *team) admin(command string, args ...string) string {
	c.t.Helper()
	out, _ := mustPx(c.t, 0, slices.Concat(strings.Fields(command), []string{"--data", c.dir, "--router", c.router}, args)...)
	return out
}

// runIn runs a client whose files are in home, and returns its output.
func (c *team) runIn(home, binary, input string, args ...string) string {
	c.t.Helper()
	cmd := exec.Command(binary, args...)
	cmd.Env = append(os.Environ(), "PX_ROUTER="+c.router, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home, "XDG_CACHE_HOME="+home)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("px %s: %v\n%s", args, err, out)
	}
	return string(out)
}

// operator connects with the cluster secret.
func (c *team) operator() (*admin.Client, *client.Session) {
	c.t.Helper()
	secret, err := membership.ReadSecret(c.dir, "", "")
	c.must(err)
	operator := admin.NewClient(admin.Options{Secret: secret, Timeout: time.Minute, Warnings: io.Discard})
	opts := operator.SessionOptions()
	opts.Routers = []string{c.router}
	s, err := client.Connect(testContext(c.t), opts)
	c.must(err)
	c.t.Cleanup(func() { s.Close() })
	return operator, s
}

func (c *team) makePrivate() {
	c.t.Helper()
	operator, s := c.operator()
	c.must(operator.Change(testContext(c.t), s, comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: "private"}))
}

// personal returns an entry of a user's personal room.
func (c *team) personal(user, key string) string {
	c.t.Helper()
	facts, err := c.users[user].Facts(testContext(c.t), comms.PersonalRoom(user))
	c.must(err)
	if i := slices.IndexFunc(facts, func(f comms.Fact) bool { return f.Key == key }); i >= 0 {
		return facts[i].Value
	}
	return ""
}

// setProfile gives a user a display name and a picture.
func (c *team) setProfile(user, name string, picture []byte) {
	c.t.Helper()
	ctx, s := testContext(c.t), c.users[user]
	if err := s.Join(ctx, comms.PersonalRoom(user), nil); codeOfRefusal(err) != comms.CodeJoined {
		c.must(err)
	}
	c.must(s.SetPicture(ctx, picture))
	c.must(s.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}))
}

// awaitProfile waits until a session gets this name and picture for a user.
func (c *team) awaitProfile(s *client.Session, user, name string, picture []byte) {
	c.t.Helper()
	await(c.t, "the profile of "+user, func() bool {
		list, err := s.People(testContext(c.t), comms.ListPeople{Users: []string{user}})
		got, _ := s.Picture(testContext(c.t), user)
		return err == nil && append(list.People, comms.Profile{})[0].Name == name && bytes.Equal(got, picture)
	})
}

// codeOfRefusal returns the code with which a server has rejected a request, or "".
func codeOfRefusal(err error) string {
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		return refused.Code
	}
	return ""
}

// squarePicture returns a PNG file with the given width and height.
func squarePicture(t *testing.T, side int) []byte {
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, side, side))); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// TestLongPeopleAreFoundAndAdded checks the directory and mentions, before and after a server becomes private.
func TestLongPeopleAreFoundAndAdded(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	pushes := make(chan string, 100)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		pushes <- string(body)
	}))
	defer topic.Close()
	c := startTeam(t, t.TempDir(), []string{"s1"}, "--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "100ms")
	c.users = registerUsers(t, c.router, "ada", "ming", "banned", "deaf", "bare")
	jgKey := newKey(t)
	c.users["jg"] = connectWithKey(t, "jg", jgKey, c.router)
	ctx, ada := testContext(t), c.users["ada"]
	for user, name := range map[string]string{"jg": "José García", "ming": "李明"} {
		c.must(c.users[user].ChangeName(ctx, comms.ChangeName{User: user, Do: comms.SetDisplayName, Value: name}))
	}
	c.must(ada.Create(ctx, "launch", ""))
	c.must(ada.SetFact(ctx, "launch", comms.Fact{Key: comms.FactRole + "banned", Value: comms.RoleBanned}))
	c.must(c.users["deaf"].SetFact(ctx, "@deaf", comms.Fact{Key: comms.FactIgnored + "ada", Value: "yes"}))
	c.must(c.users["jg"].ChangeName(ctx, comms.ChangeName{User: "jg", Do: comms.SetPhone, Value: topic.URL + "/jg"}))
	c.users["jg"].Close()

	if _, err := ada.People(ctx, comms.ListPeople{Query: "jose"}); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("searching a public server: %v", err)
	}
	if err := ada.Invite(ctx, "bare", "launch"); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("adding a user on a public server: %v", err)
	}
	postAll(t, ada, "launch", "@bare, on a public server")

	c.makePrivate()
	for query, want := range map[string]string{"jose": "jg", "李": "ming", "@mi": "ming"} {
		await(t, query+" to find "+want, func() bool {
			list, _ := ada.People(ctx, comms.ListPeople{Query: query})
			return len(list.People) == 1 && list.People[0].User == want
		})
	}
	await(t, "the shard to add a user", func() bool { return ada.Invite(ctx, "banned", "launch") == nil })
	c.must(ada.Invite(ctx, "deaf", "launch"))
	c.must(ada.Invite(ctx, "ming", "launch"))
	await(t, "ming to have the room", func() bool { return c.personal("ming", "joined.launch") != "" })

	hook, err := ada.NewHook(ctx, "ada", "launch", false)
	c.must(err)
	await(t, "the webhook to post", func() bool {
		response, err := http.Post(hook.Address, "text/plain", strings.NewReader("bare `@bare` @banned @deaf 请@jgさん"))
		return err == nil && response.Body.Close() == nil && response.StatusCode < 300
	})
	await(t, "the push notification", func() bool { return len(pushes) > 0 && strings.Contains(<-pushes, "ada mentioned you in #launch") })
	page, err := ada.History(ctx, comms.History{Room: "launch", Before: comms.MaxSeq, Limit: 1})
	c.must(err)
	direct := comms.Conversation("ada", "jg")
	postAll(t, ada, direct, "while you were offline")
	c.users["jg"] = connectWithKey(t, "jg", jgKey, c.router)
	received, err := c.users["jg"].History(ctx, comms.History{Room: direct, From: 1, Limit: 1})
	if err != nil || len(received.Records) != 1 || received.Records[0].Content != "while you were offline" {
		t.Errorf("jg's direct messages are %+v: %v", received.Records, err)
	}
	await(t, "jg to have the room, with the mention unread", func() bool {
		return c.personal("jg", "joined.launch") == fmt.Sprint("1:", page.Head-1)
	})
	for _, user := range []string{"banned", "deaf", "bare"} {
		if entry := c.personal(user, "joined.launch"); entry != "" {
			t.Errorf("%s was added: %q", user, entry)
		}
	}
}

// TestLongGroupWorks also kills the group's shard.
func TestLongGroupWorks(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c, home := startTeam(t, t.TempDir(), []string{"s1", "s2"}), t.TempDir()
	c.users = registerUsers(t, c.router, "ada", "bob", "eve")
	ctx, ada, bob := testContext(t), c.users["ada"], c.users["bob"]
	c.runIn(home, pxBinary(), "", "user", "register", "cy")
	if _, err := ada.CreateGroup(ctx, []string{"bob", "nobody"}); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("a group with an unregistered name: %v", err)
	}

	// Two members who start the group at the same time get one room.
	startedByBob := make(chan string, 1)
	go func() {
		room, err := bob.CreateGroup(ctx, []string{"cy", "ada"})
		startedByBob <- fmt.Sprintf("%s %v", room, err)
	}()
	room, err := ada.CreateGroup(ctx, []string{"bob", "cy"})
	c.must(err)
	if got := <-startedByBob; got != room+" <nil>" {
		t.Errorf("ada has started %s, and bob %s", room, got)
	}

	// A member cannot add a reader by creating the room first.
	list, err := bob.People(ctx, comms.ListPeople{Users: []string{"ada", "eve"}, Group: true})
	c.must(err)
	c.must(bob.Create(ctx, list.Group, ""))
	c.must(bob.Invite(ctx, "ada", list.Group))
	if other, err := ada.CreateGroup(ctx, []string{"bob", "eve"}); err != nil || other == list.Group {
		t.Errorf("the group is %q, and bob owns %s: %v", other, list.Group, err)
	}

	postAll(t, ada, room, "lunch?")
	await(t, "bob's invitation", func() bool { return c.personal("bob", comms.FactInvited+room) == "ada" })

	for _, fact := range []comms.Fact{{Key: "role.eve", Value: comms.RoleMember}, {Key: "role.ada", Value: comms.RoleOwner}} {
		if err := ada.SetFact(ctx, room, fact); codeOfRefusal(err) != comms.CodeNotAllowed {
			t.Errorf("setting %v: %v", fact, err)
		}
	}
	if _, err := c.users["eve"].History(ctx, comms.History{Room: room, From: 1, Limit: 1}); !errors.Is(err, client.ErrNoRoom) {
		t.Errorf("eve reads the group: %v", err)
	}
	c.must(bob.Typing(ctx, room))
	awaitEvent(t, ada, func(e client.FactTold) bool { return e.Fact == comms.Fact{Key: comms.FactTyping, Value: "bob"} })
	if err := ada.Typing(ctx, "general"); codeOfRefusal(err) != comms.CodeNotAllowed {
		t.Errorf("typing in a public room: %v", err)
	}

	// A message brings the group back for bob, who has closed it.
	c.must(bob.SetFact(ctx, "@bob", comms.Fact{Key: comms.FactInvited + room}))
	at, err := ada.Where(ctx, room)
	c.must(err)
	c.nodes[slices.Index([]string{"s1", "s2"}, at.Shard)].kill()
	c.runIn(home, pxBinary(), "", "send", "--user", "cy", "--room", room, "at one")
	await(t, "bob's second invitation", func() bool { return c.personal("bob", comms.FactInvited+room) == "cy" })
	if out := c.runIn(home, pxBinary(), "", "search", "--user", "cy", room, "lunch"); !strings.Contains(out, "lunch?") {
		t.Errorf("the search found %q", out)
	}

	// A new session finds the group by its members.
	c.runIn(home, pxBinary(), "/dm bob,ada see you\n", "client", "--user", "cy")
	awaitEvent(t, ada, func(m client.Message) bool { return m.Room == room && m.Content == "see you" })

	// Deleting a member leaves the group to the others.
	c.admin("user delete", "--yes", "bob")
	facts, err := ada.Facts(ctx, room)
	if members := group.Members(room, roles.In(facts)); err != nil || !slices.Equal(members, []string{"ada", "cy"}) {
		t.Errorf("after bob's deletion, the members are %q (%v)", members, err)
	}
}

// TestLongProfileSurvivesRestoreUntilDeletion follows one account's names and pictures.
func TestLongProfileSurvivesRestoreUntilDeletion(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	c.users = registerUsers(t, c.router, "ada")
	ctx, picture := testContext(t), squarePicture(t, comms.MaxPicturePixels)
	c.setProfile("ada", "Augusta Byron", squarePicture(t, 1))
	c.setProfile("ada", "Augusta King", picture)
	for _, bad := range [][]byte{squarePicture(t, comms.MaxPicturePixels+1), []byte("<svg/>"), slices.Concat(picture, make([]byte, comms.MaxPictureSize))} {
		if err := c.users["ada"].SetPicture(ctx, bad); codeOfRefusal(err) != comms.CodeBadContent {
			t.Errorf("a picture of %d bytes: %v", len(bad), err)
		}
	}
	await(t, "the other pictures to be deleted", func() bool { return storedFiles(t, c.dir, "@ada") == 1 })

	saved := t.TempDir()
	export := c.admin("user export", "--files", saved, "ada")
	if !strings.Contains(export, `"display name":"Augusta King"`) || !dirContains(t, saved, picture) {
		t.Errorf("the user's export lacks the name or the picture:\n%s", export)
	}
	files, rooms, dir := t.TempDir(), filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	mustPx(t, 0, "export", "--data", c.dir, "--files", files, rooms)
	mustPx(t, 0, "import", "--data", dir, "--files", files, rooms)

	c = startTeam(t, dir, []string{"s1"})
	guest := connectTo(t, "", c.router)
	c.awaitProfile(guest, "ada", "Augusta King", picture)
	c.admin("user block", "ada")
	c.awaitProfile(guest, "ada", "", nil)
	c.admin("user delete", "--yes", "ada")
	if out, _ := mustPx(t, 0, "export", "--data", dir, "--files", "off", "-"); strings.Contains(out, "Augusta") {
		t.Errorf("a name remains after the deletion:\n%s", out)
	}
	await(t, "the picture to be deleted", func() bool { return storedFiles(t, dir, "@ada") == 0 })
}

// dirContains reports whether a file below dir has exactly this content.
func dirContains(t *testing.T, dir string, content []byte) (found bool) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(path) // A directory has no content.
		found = found || bytes.Equal(data, content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// movedTeam is a private server into which the sample Slack export was imported.
type movedTeam struct {
	cluster
	t            *testing.T
	export, plan string
	web          string // address of the web client
}

// moveTeam follows the manual up to the start of px.
func moveTeam(t *testing.T) *movedTeam {
	m := &movedTeam{t: t, export: sourcetest.Slack().Zip(t), plan: filepath.Join(t.TempDir(), "plan.tsv"), web: freeAddr(t)}
	m.dir = filepath.Join(t.TempDir(), "data")
	m.expect(exitFailed, "add --from slack", "import", m.export)
	m.importExport(0, "? server:access", "--dry-run")
	m.importExport(exitFailed, `has 1 line with the action "?"`)
	if _, err := os.Stat(m.dir); err == nil {
		t.Error("storage was created although the plan had a question")
	}
	plan, err := os.ReadFile(m.plan)
	if err == nil {
		err = os.WriteFile(m.plan, []byte(strings.Replace(string(plan), "\t?\t", "\tprivate\t", 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	m.importExport(0, "imported 11 messages")
	m.start()
	return m
}

func (m *movedTeam) start() {
	m.nodes = []*process{
		startShard(m.t, m.dir, "s1"),
		start(m.t, "router", "--data", m.dir, "--listen", "127.0.0.1:0", "--http", "off", "--gossip", "127.0.0.1:0", "--web-url", "http://"+m.web),
	}
	m.router = m.nodes[1].addr("client")
}

// expect runs a command on the cluster's data directory, and returns its standard output.
func (m *movedTeam) expect(code int, want string, args ...string) string {
	m.t.Helper()
	out, errs, got := px(append(args, "--data", m.dir)...)
	if got != code || !strings.Contains(out+errs, want) {
		m.t.Fatalf("px %s exited with %d, want %d and %q:\n%s%s", args, got, code, want, out, errs)
	}
	return out
}

func (m *movedTeam) importExport(code int, want string, more ...string) {
	m.t.Helper()
	m.expect(code, want, append([]string{"import", "--from", "slack", "--plan", m.plan, m.export}, more...)...)
}

// invite returns the fields of px user invite's output by username.
func (m *movedTeam) invite(args ...string) map[string][]string {
	m.t.Helper()
	lines := map[string][]string{}
	for line := range strings.Lines(m.expect(0, "", append([]string{"user", "invite", "--router", m.router}, args...)...)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		lines[fields[0]] = fields
	}
	return lines
}

func (m *movedTeam) logIn(user, code string) (*client.Session, error) {
	s, err := client.Connect(testContext(m.t), client.Options{Routers: []string{m.router}, User: user, Key: newKey(m.t), Claim: true, Code: code, EventBuffer: -1})
	if err == nil {
		m.t.Cleanup(func() { s.Close() })
	}
	return s, err
}

// checkStrangerIsKeptOut registers a new user, who tries imported names and private rooms.
func (m *movedTeam) checkStrangerIsKeptOut(stranger string, private ...string) {
	m.t.Helper()
	invitation := strings.Fields(m.expect(0, "", "invite", "--uses", "2", "--router", m.router))[0]
	var s *client.Session
	await(m.t, "a registration with the invitation", func() bool { // The router learns of it within a second.
		s, _ = m.logIn(stranger, invitation)
		return s != nil
	})
	for _, name := range []string{"bob", "jose-g", "j0seg", "gone"} {
		if s, err := m.logIn(name, invitation); err == nil && s.Own() {
			m.t.Fatalf("a stranger has registered %s", name)
		}
	}
	for _, room := range private {
		if err := s.Join(testContext(m.t), room, nil); err == nil {
			m.t.Errorf("a stranger has joined %s", room)
		}
	}
}

func TestLongImportedAccountsBelongToTheirUsers(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	m := moveTeam(t)
	m.importExport(exitFailed, "stop it first")
	m.importExport(0, "11 already present", "--dry-run")
	codes := m.invite("--all")
	if len(codes) != 5 || len(m.invite("--all")) != 0 {
		t.Fatalf("got the codes %q, or further ones", codes)
	}
	ada, err := m.logIn("ada", codes["ada"][1])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.logIn("ada", codes["ada"][1]); err == nil {
		t.Error("a code worked twice")
	}
	m.expect(exitFailed, "2 of 2 accounts got no code", "user", "invite", "--router", m.router, "ada", "gone")
	ctx := testContext(t)
	for _, room := range []string{"general", "@ada"} {
		if err := ada.Join(ctx, room, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := ada.SetFact(ctx, "general", comms.ChangeOf(3, "hello again")); err != nil {
		t.Errorf("ada cannot edit her imported message: %v", err)
	}
	facts, err := ada.Facts(ctx, "@ada")
	var private []string
	for _, fact := range facts {
		if room := fact.PrivateRoom(); room != "" {
			private = append(private, room)
		}
	}
	if err != nil || len(private) != 4 {
		t.Fatalf("ada's private rooms are %q: %v", private, err)
	}
	m.checkStrangerIsKeptOut("eve", private...)
	m.expect(0, "started an import from slack (messages: 11,", "audit", "--router", m.router)

	m.expect(0, "", "user", "delete", "--router", m.router, "--yes", "bob")
	for _, node := range m.nodes {
		node.kill()
	}
	m.importExport(0, "imported 0 messages")
	backup, files := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	m.expect(0, "exported", "export", "--files", files, backup)
	if left, err := os.ReadDir(files); err != nil || len(left) > 0 {
		t.Errorf("bob's file is in the backup: %v, %v", left, err)
	}
	stored, err := os.ReadFile(backup)
	for _, gone := range []string{"typo", "the notes", "notes.txt", "psst", `\"bob\"]`, `[\"bob\"`, "xoxe"} {
		if line := lineOf(string(stored), gone); err != nil || line != "" {
			t.Errorf("%q is in the backup: %s, %v", gone, line, err)
		}
	}

	m.dir = t.TempDir()
	m.expect(0, "imported", "import", backup)
	m.importExport(0, "imported 0 messages")
	m.start()
	m.checkStrangerIsKeptOut("eve2", private...)
	jose, err := m.logIn("jose-g", m.invite("jose-g")["jose-g"][1])
	if err != nil {
		t.Fatal(err)
	}
	if err := jose.Join(testContext(t), private[1], nil); err != nil {
		t.Errorf("after the restore, a member cannot join %s: %v", private[1], err)
	}
}

func TestSoakImportedUsersLogInWithEveryClient(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	m := moveTeam(t)
	start(t, "web", "--data", m.dir, "--router", m.router, "--listen", m.web)
	bob := startChromium(t).followLink(m.invite("bob")["bob"][2])
	bob.see("#rows", "Build passed")
	bob.await(`$$('#rooms a').length === 3 && !$('#rooms .badge')`)

	ada := newTerminal(t).client("ada", 100, 30, "--router", m.router, "--user", "ada")
	ada.seeText("code")
	ada.line(m.invite("ada")["ada"][1])
	ada.seeText("late reply")
	if screen := ada.seeText("board"); strings.Contains(screen, "unread") {
		t.Errorf("imported messages are unread:\n%s", screen)
	}

	gateway, code := startSSH(t, &m.cluster), m.invite("jose-g")["jose-g"][1]
	for _, works := range []bool{true, false} {
		key, err := ssh.NewSignerFromKey(newKey(t))
		if err != nil {
			t.Fatal(err)
		}
		answer := func(_, _ string, questions []string, _ []bool) ([]string, error) {
			return []string{code}[:len(questions)], nil
		}
		conn, err := ssh.Dial("tcp", gateway.addr, &ssh.ClientConfig{
			User: "jose-g", HostKeyCallback: ssh.InsecureIgnoreHostKey(), Auth: []ssh.AuthMethod{ssh.PublicKeys(key), ssh.KeyboardInteractive(answer)},
		})
		if (err == nil) != works {
			t.Fatalf("SSH login with the code: got %v, want success: %v", err, works)
		}
		if works {
			conn.Close()
		}
	}
}

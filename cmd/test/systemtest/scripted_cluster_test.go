package systemtest

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// scripted is a cluster for tests that run many commands. The commands find it through PX_ROUTER and PX_DATA.
type scripted struct {
	t         *testing.T
	dir, home string
	router    *process
}

func newScripted(t *testing.T) *scripted {
	s := &scripted{t: t, dir: t.TempDir(), home: t.TempDir()}
	startShard(t, s.dir, "s1")
	s.startRouter()
	return s
}

func (s *scripted) startRouter() {
	s.router = start(s.t, "router", "--data", s.dir, "--listen", "127.0.0.1:0", "--http", "", "--webhook-listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
}

// otherDevice returns the cluster as seen from another device, which has neither the secret nor any key.
func (s *scripted) otherDevice() *scripted {
	return &scripted{t: s.t, dir: s.t.TempDir(), home: s.t.TempDir(), router: s.router}
}

func (s *scripted) env() []string {
	return []string{"HOME=" + s.home, "XDG_STATE_HOME=" + s.home, "PX_DATA=" + s.dir, "PX_ROUTER=" + s.router.addr("client")}
}

// run runs px with the words of line, and returns its standard output followed by its standard error.
func (s *scripted) run(line string) (out string, code int) {
	cmd := exec.Command(pxBinary(), strings.Fields(line)...)
	cmd.Env = append(os.Environ(), s.env()...)
	stdout, stderr, code := runCommand(cmd)
	return stdout + waitingNotice.ReplaceAllString(stderr, ""), code
}

// expect runs px once, and fails the test unless it exits with code and prints want.
func (s *scripted) expect(line string, code int, want string) (out string) {
	s.t.Helper()
	out, got := s.run(line)
	if got != code || !strings.Contains(out, want) {
		s.t.Fatalf("px %s: got status %d and %q, want %d and %q", line, got, out, code, want)
	}
	return out
}

// eventually repeats a command until it succeeds and prints want. Account changes take a moment to reach all nodes.
func (s *scripted) eventually(line, want string) {
	s.t.Helper()
	await(s.t, "success of px "+line, func() bool {
		out, code := s.run(line)
		return code == 0 && strings.Contains(out, want)
	})
}

// stored returns everything that the cluster has stored.
func (s *scripted) stored() string {
	s.t.Helper()
	out, errs, code := px("export", "--data", s.dir, "--files", "off", "-")
	if code != 0 {
		s.t.Fatalf("px export: %d, %s", code, errs)
	}
	_, records, _ := strings.Cut(out, "\n") // The first line describes the export itself.
	return records
}

package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakChangedModulePath runs scripts/module in a local git clone. go install must work from there, and the command
// that the script prints must migrate a program written for the first release.
func TestSoakChangedModulePath(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	if err := os.Mkdir(program, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"main.go": releasedReader,
		"go.mod":  "module reader\n\ngo 1.27\n\nrequire positivity-exchange v0.0.0\n\nreplace positivity-exchange => ../former\n",
	} {
		if err := os.WriteFile(filepath.Join(program, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	top, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	downloaded, err := exec.Command("go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash", "-ec", `
		git clone -q "$0" published
		command=$(published/scripts/module example.org/px.git | grep ^gofmt)
		git -C published -c user.name=px -c user.email=px@localhost commit -qam published
		go install example.org/px.git/cmd/px@latest
		cd program
		sed -i "s,positivity-exchange,$(go -C "$0" list -m)," go.mod main.go # px may have another path already
		eval "$command"
		go build -o reader .
		grep -q '"example.org/px.git/client"' main.go`, top)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOBIN="+dir, "GOMODCACHE="+filepath.Join(dir, "modules"), "GOFLAGS=-trimpath -modcacherw", "GOSUMDB=off",
		"GOPROXY=file://"+strings.TrimSpace(string(downloaded))+"/cache/download", "GOPRIVATE=example.org",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+dir+"/published.insteadOf", "GIT_CONFIG_VALUE_0=https://example.org/px")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	checkInstalledBinary(t, filepath.Join(dir, "px"))
}

// checkInstalledBinary starts a cluster with an installed px in an empty home directory, and exchanges messages.
func checkInstalledBinary(t *testing.T, px string) {
	t.Helper()
	if out, err := exec.Command(px, "version").Output(); !strings.HasPrefix(string(out), "px "+comms.Release+",") {
		t.Errorf("px version: got %q, %v; want release %s", out, err, comms.Release)
	}
	router := freeAddr(t)
	cmd := exec.Command(px, "up", "--no-client", "--listen", router, "--http", "", "--gossip", "127.0.0.1:0")
	cmd.Env = []string{"HOME=" + t.TempDir()}
	up, err := launch(t, cmd)
	if err != nil {
		t.Fatalf("%v\n%s", err, up.log())
	}
	exchangeMessages(t, px, router)
}

// exchangeMessages has two users exchange messages, each with an empty home directory.
func exchangeMessages(t *testing.T, px, router string) {
	t.Helper()
	command := func(home, name string, args ...string) string {
		t.Helper()
		cmd := exec.Command(px, append([]string{name, "--router", router, "--room", "general"}, args...)...)
		cmd.Env = []string{"HOME=" + home}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("px %s: %v, %s", name, err, out)
		}
		return string(out)
	}
	ada, bob := t.TempDir(), t.TempDir()
	command(ada, "send", "--user", "ada", "hello")
	command(bob, "send", "--user", "bob", "hello", "ada")
	for _, home := range []string{ada, bob} {
		if out := command(home, "tail", "--no-follow"); !strings.Contains(out, "ada: hello\n") || !strings.HasSuffix(out, "bob: hello ada\n") {
			t.Errorf("px tail: %s", out)
		}
	}
}

package systemtest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakPackages runs scripts/package on the last commit. The packages must be reproducible, and px must run from each
// with an empty home directory.
func TestSoakPackages(t *testing.T) {
	testlevel.Soak(t)
	var sums [2]string
	dir := t.TempDir()
	for i := range sums {
		shell(t, root, `scripts/package --only linux/`+runtime.GOARCH+` "$0"`, dir)
		b, err := os.ReadFile(filepath.Join(dir, "SHA256SUMS"))
		if err != nil {
			t.Fatal(err)
		}
		sums[i] = string(b)
	}
	if sums[0] != sums[1] || strings.Count(sums[0], "\n") != 4 {
		t.Errorf("the same commit gave\n%s\nand\n%s", sums[0], sums[1])
	}
	for name, c := range map[string]struct{ tool, unpack, px, monitoring, docs, licenses string }{
		"archive": {"tar", `tar -xzf "$0"/px-*-` + runtime.GOARCH + `.tar.gz --strip-components 1`, "px", "monitoring", "docs", "THIRD-PARTY-LICENSES"},
		"deb":     {"dpkg-deb", `dpkg-deb -x "$0"/px-*.deb .`, "usr/bin/px", "usr/share/px/monitoring", "usr/share/doc/positivity-exchange", "usr/share/doc/positivity-exchange/copyright"},
		"rpm":     {"rpm2archive", `cat "$0"/px-*.rpm | rpm2archive - | tar -xz`, "usr/bin/px", "usr/share/px/monitoring", "usr/share/doc/positivity-exchange", "usr/share/licenses/positivity-exchange/THIRD-PARTY-LICENSES"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(c.tool); err != nil {
				t.Skip(err)
			}
			to := t.TempDir()
			shell(t, to, c.unpack, dir)
			shell(t, to, `ls "$0"/alerts.yml "$0"/dashboard.json`, c.monitoring)
			shell(t, to, `ls "$0"/troubleshooting.md "$0"/PROTOCOL.md && ! grep -F "](../../comms/PROTOCOL.md" "$0"/*.md`, c.docs)
			shell(t, to, `go version -m `+c.px+` | awk '$1 == "dep" { print $2 "@" $3 }' | while read -r module; do grep -F "$module/" "$0"; done`, c.licenses)
			checkInstalledBinary(t, filepath.Join(to, c.px))
		})
	}
	t.Run("name", func(t *testing.T) {
		if _, err := exec.LookPath("dpkg-deb"); err != nil {
			t.Skip(err)
		}
		shell(t, dir, `dpkg-deb -f px-*.deb Package Conflicts | diff - <(echo "$0")`, "Package: positivity-exchange\nConflicts: px (>= 1)")
	})
	t.Run("image", func(t *testing.T) {
		if os.Getuid() != 0 {
			t.Skip("only root can enter the image's directory")
		}
		to := t.TempDir()
		shell(t, to, `tar -xzf "$0"/px-*-image.tar.gz && mkdir root && tar -xf px.tar -C root && tar -xpf data.tar -C root`, dir)
		published, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer published.Close()
		router := published.Addr().String()
		container, err := launch(t, containerCommand(t, to, "up", "--no-client", "--listen", "0.0.0.0:8080", "--public", router))
		if err != nil {
			t.Fatalf("%v\n%s", err, container.log())
		}
		go forwardPort(published, container.cmd.Process.Pid, "127.0.0.1:8080")
		exchangeMessages(t, filepath.Join(to, "root", "px"), router)
	})
}

// shell runs a shell command in dir, with other as its $0.
func shell(t *testing.T, dir, line, other string) {
	t.Helper()
	cmd := exec.Command("bash", "-ec", line, other)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// containerCommand returns a command that runs the image unpacked in dir as a container engine would: with its user, entry
// point and environment, in new namespaces. Only its volume is writable.
func containerCommand(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, "config.json"))
	if err != nil {
		t.Fatal(err)
	}
	var image struct {
		Config struct {
			User            string
			Env, Entrypoint []string
		}
		RootFS struct {
			DiffIDs []string `json:"diff_ids"`
		}
	}
	if err := json.Unmarshal(b, &image); err != nil {
		t.Fatal(err)
	}
	for i, layer := range []string{"px.tar", "data.tar"} {
		b, err := os.ReadFile(filepath.Join(dir, layer))
		if err != nil {
			t.Fatal(err)
		}
		if want := fmt.Sprintf("sha256:%x", sha256.Sum256(b)); image.RootFS.DiffIDs[i] != want { // Container engines would reject the image.
			t.Errorf("%s is said to be %q, and is %q", layer, image.RootFS.DiffIDs[i], want)
		}
	}
	const enter = `
		cd "$0"
		mkdir proc
		mount --bind . .
		cd "$0"
		mount -t proc proc proc
		mount --bind data data
		mount -o remount,bind,ro .
		ip link set lo up
		exec chroot --userspec="$1" --groups= . "${@:2}"`
	line := append([]string{"--mount", "--net", "bash", "-ec", enter, filepath.Join(dir, "root"), image.Config.User}, image.Config.Entrypoint...)
	cmd := exec.Command("unshare", append(line, args...)...)
	cmd.Env = image.Config.Env
	return cmd
}

// forwardPort forwards connections to an address in a process's network namespace, like docker run -p.
func forwardPort(from net.Listener, pid int, to string) {
	runtime.LockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		panic(err)
	}
	defer func() {
		// If the thread exited, the kernel would kill the processes that other tests have started on it.
		if unix.Setns(int(home.Fd()), unix.CLONE_NEWNET) == nil {
			runtime.UnlockOSThread()
		}
		home.Close()
	}()
	network, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	if err != nil {
		return // The process has exited, which the test detects.
	}
	defer network.Close()
	if err := unix.Setns(int(network.Fd()), unix.CLONE_NEWNET); err == nil {
		forwardConns(from, func() (net.Conn, error) { return net.Dial("tcp", to) })
	}
}

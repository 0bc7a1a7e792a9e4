package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// manualHost is a disposable host on which the manual's commands work unchanged. It has its own /etc, /var/lib,
// processes and network, in which chat.example.org and 10.0.0.0/24 are local and nothing else is reachable. Its first
// process is a tmux server, so every command has a terminal.
//
// Users are unprivileged, and differ only in their home directories. The cluster that hostOwner starts is also the packaged
// server that sudo px manages. scripts/setup covers the real package and its system user.
type manualHost struct {
	term    *terminal
	dir     string
	windows int
}

// The users of a manualHost.
const (
	hostOwner  = "owner"  // runs the cluster, and so holds its secret
	hostMember = "member" // has only px
)

// manualHostBoot runs as root in new namespaces, in the host's directory. $0 is the socket of tmux.
const manualHostBoot = `
	ip link set lo up
	ip address add 10.0.0.1/24 dev lo
	echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
	for name in alternatives ld.so.cache terminfo; do [ ! -e /etc/$name ] || cp -R /etc/$name etc; done
	mount --bind etc /etc
	mount -t tmpfs tmpfs /var/lib
	ln -s "$PWD/owner/.local/share/positivity-exchange" /var/lib/px
	exec tmux -S "$0" -f /dev/null -D`

// manualHostLogin runs the script $2 as the user $1. It exists only in the host's /etc, so no example can run outside.
// PX_ACME_DIRECTORY keeps examples from ordering a real certificate.
const manualHostLogin = `exec env -i HOME="$PWD/$1" USER="$1" ROOT_HOME="$PWD/root" PATH="$PWD/bin:$PATH" TERM="$TERM" LANG=C.UTF-8 \
	PX_REQUEST_TIMEOUT=%s PX_ACME_DIRECTORY=https://localhost:14000/directory \
	unshare --map-user=1000 --map-group=1000 --wd="$PWD/$1" bash -e -o pipefail "$2"`

func bootManualHost(t *testing.T) *manualHost {
	t.Helper()
	unshare := []string{"--map-root-user", "--net", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", "-ec"}
	const probe = "ip link set lo up; echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start; unshare --map-user=1000 true"
	if out, err := exec.Command("unshare", append(unshare, probe)...).CombinedOutput(); err != nil {
		t.Skipf("cannot create the namespaces: %v: %s", err, out)
	}
	h := &manualHost{term: newTerminal(t), dir: t.TempDir()}
	config, err := os.ReadFile(filepath.Join(root, "resources/package/px.conf"))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"etc/px.conf":            string(config),
		"etc/hosts":              "127.0.0.1 localhost chat.example.org\n",
		"etc/nsswitch.conf":      "hosts: files\n",
		"etc/passwd":             "root:x:0:0::/:/bin/sh\nuser:x:1000:1000::/:/bin/sh\n",
		"etc/login":              fmt.Sprintf(manualHostLogin, commandTimeout),
		"bin/sudo":               "#!/bin/sh\nHOME=$ROOT_HOME SUDO_USER=$USER exec unshare --map-root-user \"$@\"\n",
		"root/.profile":          "",
		hostOwner + "/.profile":  "",
		hostMember + "/.profile": "",
	} {
		h.write(t, name, text)
	}
	if err := os.Symlink(pxBinary(), filepath.Join(h.dir, "bin", "px")); err != nil {
		t.Fatal(err)
	}
	boot := exec.Command("unshare", append(unshare, manualHostBoot, h.term.socket)...)
	boot.Dir, boot.Env = h.dir, append(os.Environ(), "LC_ALL=C.UTF-8", "TMUX=", "SHELL=/bin/sh")
	p, _, err := spawn(t, boot)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the tmux server", func() bool {
		if stateOf(p) == 'Z' {
			t.Fatal("the host did not start")
		}
		return exec.Command("tmux", "-S", h.term.socket, "list-sessions").Run() == nil
	})
	t.Cleanup(func() { // unshare exits after the host's last process, so none writes to h.dir while it is removed.
		h.term.tmux("kill-server")
		<-p.exited
	})
	return h
}

// write creates an executable file, and returns its path. name is relative to the directory that has the users' homes.
func (h *manualHost) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(h.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	// A shell writes the file: while this process has it open, a parallel test's fork would make it busy for exec.
	cmd := exec.Command("sh", "-c", `cat >"$0" && chmod 700 "$0"`, path)
	cmd.Stdin = strings.NewReader(text)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}

// longRunning lists the commands that do not exit, and what each displays once it works. The first match applies.
var longRunning = []struct{ command, screen *regexp.Regexp }{
	{regexp.MustCompile(`^px up .*--(no-client|machine)`), regexp.MustCompile(`ready router`)},
	{regexp.MustCompile(`^px (up|client)\b`), regexp.MustCompile(`\w ▸`)},
	{regexp.MustCompile(`^px (shard|router|web|ssh)\b`), regexp.MustCompile(`ready \w+`)},
	{regexp.MustCompile(`^(sudo )?px top\b`), regexp.MustCompile(`ROOM`)},
	{regexp.MustCompile(`^px tail [^|]*\|(?s:.*)while read|^datebot`), regexp.MustCompile(``)},
}

var exitStatus = regexp.MustCompile(`\[exit status (\d+)\]`)

// run runs one command in a new terminal, and accepts its prompt. It returns once the command has succeeded, or is in
// longRunning and works. Such a command is stopped when t ends, as is one that ends with &.
func (h *manualHost) run(t *testing.T, user, command string) *pane {
	t.Helper()
	h.windows++
	name := fmt.Sprint("w", h.windows)
	term := &terminal{t: t, socket: h.term.socket}
	w := term.open(name, 120, 50, fmt.Sprintf(`cd %s && sh /etc/login %s %s; echo "[exit status $?]"; exec cat`,
		h.dir, user, h.write(t, name+".sh", command)))
	t.Cleanup(func() {
		// Without -b, run-shell can hang: tmux may miss the exit of its shell while it closes the pane.
		term.tmux("run-shell", "-b", "-t", name, "kill -TERM -#{pane_pid}")
		deadline := time.Now().Add(commandTimeout) // The context that await uses has ended by now.
		for slices.Contains(strings.Fields(term.tmux("list-sessions", "-F", "#S")), name) {
			if time.Now().After(deadline) {
				t.Fatalf("the terminal of %s is still open", command)
			}
		}
	})
	var works *regexp.Regexp
	inBackground := strings.HasSuffix(strings.TrimSpace(command), " &")
	for _, l := range longRunning {
		if works == nil && !inBackground && l.command.MatchString(strings.TrimPrefix(command, "./")) {
			works = l.screen
		}
	}
	answered := false
	screen := w.see("the result of "+command, func(screen string) bool {
		switch {
		case answered:
		case strings.Contains(screen, "(y/N)"):
			answered = true
			w.keys("y", "Enter")
		case strings.Contains(screen, "Enter connects"): // The client's first start asks for a username.
			answered = true
			w.keys("Enter")
		}
		return exitStatus.MatchString(screen) || works != nil && works.MatchString(screen)
	})
	if status := exitStatus.FindStringSubmatch(screen); status != nil && (works != nil || status[1] != "0") {
		t.Fatalf("%s $ %s\n%s", user, command, strings.TrimSpace(screen))
	}
	return w
}

// shellCommands splits a script into its commands. A line continues after a backslash, a pipe or &&.
func shellCommands(script string) (commands []string) {
	command := ""
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		command += line + "\n"
		if !strings.HasSuffix(line, `\`) && !strings.HasSuffix(line, "|") && !strings.HasSuffix(line, "&&") {
			commands = append(commands, command)
			command = ""
		}
	}
	return commands
}

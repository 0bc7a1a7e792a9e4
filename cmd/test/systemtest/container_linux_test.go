package systemtest

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestUnwritableVolumeNamesTheUID(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("px runs as another user here")
	}
	dir, err := os.MkdirTemp("", "px-test-nobody-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := errors.Join(os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(pxBinary()), 0o755)); err != nil {
		t.Fatal(err)
	}
	shell(t, dir, `mkdir -m 755 own volume mixed mixed/partitions; mkdir -m 700 closed; chown 65534 own mixed`, "")
	own := filepath.Join(dir, "own")
	startAsNobody(t, own, "shard", "--name", "s1")
	sendMessages(t, startAsNobody(t, own, "router", "--http", "off").addr("client"), "general", "hello")
	shell(t, dir, `"$0" export --data own - >rooms.jsonl; chmod 644 rooms.jsonl`, pxBinary())

	for line, want := range map[string]int{
		"up --data volume":                             exitFailed,
		"up --data closed":                             exitFailed,
		"up --data volume --machine " + freeAddr(t):    exitFailed,
		"router --data volume":                         exitFailed,
		"shard --name s1 --data volume":                exitFailed,
		"import --data volume rooms.jsonl":             exitFailed,
		"export --data own volume/rooms.jsonl":         exitFailed,
		"backup --data own volume":                     exitFailed,
		"up --check-config --data volume":              exitFailed,
		"up --check-config --data closed":              exitFailed,
		"up --check-config --data mixed":               exitFailed,
		"up --check-config --data own --backup volume": exitFailed,
		"router --check-config --data volume":          exitFailed,
		"up --check-config --data volume/new/px":       0,
	} {
		cmd := exec.CommandContext(testContext(t), pxBinary(), strings.Fields(line)...)
		cmd.Dir = dir
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		if _, errs, status := runCommand(cmd); status != want || strings.Count(errs, "UID 65534") != 1 {
			t.Errorf("px %s: got status %d and %q, want %d and the UID", line, status, errs, want)
		}
	}
}

func TestRemappedPortNamesPublic(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	other := freeAddr(t)
	start(t, "router", "--data", t.TempDir(), "--gossip", "127.0.0.1:0", "--http", "off", "--listen", other, "--public", other)

	for name, public := range map[string]string{
		"closed": freeAddr(t), "web server": web.Listener.Addr().String(), "silent": silent.Addr().String(), "other px": other,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			router := freeAddr(t)
			start(t, "up", "--shards", "1", "--data", t.TempDir(), "--gossip", "127.0.0.1:0", "--http", "off",
				"--listen", router, "--public", public)
			want := public + ", the server's --public address"
			results := make(chan string)
			lines := []string{"send --timeout 10s --room general hello", "tail --no-follow general", "search general hello"}
			for _, line := range lines {
				go func() {
					command, args, _ := strings.Cut(line, " ")
					_, errs, _ := pxWithDefaultTimeout(append([]string{command, "--router", router}, strings.Fields(args)...)...)
					results <- line + ": " + errs
				}()
			}
			for range lines {
				got := strings.TrimSpace(<-results)
				if lastLine := got[strings.LastIndex(got, "\n")+1:]; !strings.Contains(lastLine, want) {
					t.Errorf("got %q, want %q in the last line", got, want)
				}
			}
			if name == "closed" && !t.Failed() {
				client := pxBinary() + " client --room general --router " + router
				newTerminal(t).open("full-screen", 80, 24, client+" --user ada").seeText("--public")
				newTerminal(t).open("plain", 200, 24, client+" --user bob --plain").seeText(want)
			}
		})
	}
}

// Under setsid, the standard streams are a terminal, but /dev/tty cannot be opened.
func TestCommandsRunWithoutControllingTerminal(t *testing.T) {
	t.Parallel()
	router := freeAddr(t)
	open := func(name, args string) *pane {
		// The end of the terminal sends no signal to another session.
		return newTerminal(t).open(name, 200, 50, "sh -c 'setsid setpriv --pdeathsig KILL "+pxBinary()+" "+args+"; cat'")
	}
	open("up", "up --shards 1 --http off --gossip 127.0.0.1:0 --listen "+router+" --data "+t.TempDir()).seeText("ready router")
	sendMessages(t, router, "general", "hello")
	open("client", "client --user ada --room general --router "+router).seeText("hello")
}

package systemtest

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestSecondUpPointsToFirst checks that the error is not about a port in use, or about --name, which px up does
// not have.
func TestSecondUpPointsToFirst(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("whether a process lives is not known here; the second waits for its names")
	}
	dir := t.TempDir()
	args := []string{"up", "--no-client", "--shards", "1", "--data", dir, "--http", "127.0.0.1:0", "--listen"}
	router := freeAddr(t)
	first := start(t, append(args, router)...)
	want := fmt.Sprintf("px: a px up is already running on %s (pid %d): connect with px client --router %s\n", dir, first.cmd.Process.Pid, router)
	for name, listen := range map[string]string{"at the same address": router, "at another": "127.0.0.1:0"} {
		if out, errs, code := px(append(args, listen)...); code != exitFailed || out != "" || errs != want {
			t.Errorf("%s: %d, %s%s; want %s", name, code, out, errs, want)
		}
	}
	first.kill()
	start(t, append(args, "127.0.0.1:0")...) // The killed process's node names are free again.
}

func TestSecondUpRedactsNATSPassword(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("whether a process lives is not known here; the second waits for its names")
	}
	server := natstest.Start(t, natstest.Config{User: "ada", Password: "hunter2"})
	host := strings.TrimPrefix(server.URL(), "nats://")
	args := []string{"up", "--no-client", "--shards", "1", "--store", "nats://ada:hunter2@" + host, "--http", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--data"}
	start(t, append(args, t.TempDir())...)
	_, errs, code := px(append(args, t.TempDir())...)
	if code != exitFailed || !strings.Contains(errs, "already running on nats://ada:xxxxx@"+host) || strings.Contains(errs, "hunter2") {
		t.Errorf("the second exited with %d: %s", code, errs)
	}
}

// TestUpListensAndAdvertisesGivenAddress covers both the router and the shards.
func TestUpListensAndAdvertisesGivenAddress(t *testing.T) {
	t.Parallel()
	const host = "127.0.0.2"
	ln, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Skip("this system has one loopback address alone: ", err)
	}
	ln.Close()
	_, port, _ := net.SplitHostPort(freeAddr(t))
	here, everywhere := host+":"+port, net.JoinHostPort("", port) // The second is the wildcard address.
	for name, args := range map[string][]string{
		"one address, health for all":           {"--listen", here, "--http", ":0"},
		"cannot choose an address to advertise": {"--listen", everywhere, "--advertise", host},
		"an address and port, a gossip port":    {"--listen", everywhere, "--advertise", here, "--gossip", freeAddr(t)},
	} {
		up := start(t, append([]string{"up", "--no-client", "--shards", "2", "--data", t.TempDir(), "--http", "127.0.0.1:0"}, args...)...)
		if out, errs, code := px("send", "--router", here, "--room", "go", "hello"); code != 0 {
			t.Errorf("%s: %d, %s%s\n%s", name, code, out, errs, up.log())
		}
		if shard, _, _ := net.SplitHostPort(up.addr("client")); shard != host {
			t.Errorf("%s: %s", name, up.ready)
		}
		up.kill()
		<-up.exited
	}
}

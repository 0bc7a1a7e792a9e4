package systemtest

import (
	"os/exec"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestUpWaitsForNATS starts NATS late, and checks that the terminal shows the wait.
func TestUpWaitsForNATS(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	server := natstest.Start(t, natstest.Config{})
	server.Stop()
	w := term.open("ada", 80, 24, pxBinary()+" up --sync normal --shards 1 --user ada --store "+server.URL()+" --data "+t.TempDir()+" --listen 127.0.0.1:0 --http '' --gossip 127.0.0.1:0; read line")
	w.seeText("px: waiting for storage at " + server.URL())
	sleep(t.Context(), 4*time.Second)
	server.Start(t)
	w.seeRegistered("ada")
}

func TestSignalEndsWaitForNATS(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	server.Stop()
	p, _, err := spawn(t, exec.Command(pxBinary(), "shard", "--name", "s1", "--store", server.URL(), "--data", t.TempDir(), "--gossip", "127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	awaitLog(t, p, "waiting for a NATS server")
	p.signal(syscall.SIGTERM)
	<-p.exited
	if code := p.cmd.ProcessState.ExitCode(); code != 0 {
		t.Errorf("it exited with %d", code)
	}
}

package faulttest

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/child"
	"positivity-exchange/cmd/internal/load/simuser"
)

// releasedUserCount is the number of users that releasedClientSource runs.
const releasedUserCount = 12

// releasedClientSource is a program built against the released client. Its users post 1, 2, 3 and so on to one room at a
// fixed interval until standard input closes, and then read until the message "the end". Each checks that every
// record arrives once and in order.
const releasedClientSource = `package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func main() {
	every, err := time.ParseDuration(os.Args[2])
	if err != nil {
		panic(err)
	}
	silence := make(chan struct{})
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(silence)
	}()
	var people sync.WaitGroup
	for i := range 12 {
		people.Add(1)
		go func() {
			defer people.Done()
			talk(fmt.Sprint("person-", i), every, silence)
		}()
	}
	people.Wait()
}

func talk(name string, every time.Duration, silence <-chan struct{}) {
	session, err := client.Connect(context.Background(), client.Options{Routers: strings.Split(os.Args[1], ","), User: name})
	if err != nil {
		panic(err)
	}
	go func() {
		if err := session.Join(context.Background(), "port", &comms.Position{}); err != nil {
			panic(err)
		}
	}()
	said, acknowledged, heard := 0, 0, uint64(0)
	beat := time.NewTicker(every)
	tick := beat.C
	joined := false
	for {
		if tick == nil && acknowledged == said {
			fmt.Println("said", name, said)
			said = -1
		}
		select {
		case <-silence:
			silence, tick = nil, nil
		case <-tick:
			if joined && said-acknowledged < 50 {
				said++
				if _, err := session.Post("port", fmt.Sprint(said)); err != nil {
					panic(err)
				}
			}
		case event := <-session.Events():
			switch event := event.(type) {
			case client.Joined:
				joined = true
			case client.Message:
				if heard++; event.Seq != heard {
					fmt.Println("wrong:", name, "hears record", event.Seq, "instead of", heard)
					heard = event.Seq
				}
				if event.Mine {
					acknowledged++
				}
				if event.Content == "the end" {
					return
				}
			case client.SendFailed:
				fmt.Println("wrong:", name, "is refused:", event.Err)
			case client.RoomLink:
				if event.State == client.LinkUp {
					fmt.Println("served", event.Addr)
				}
			}
		}
	}
}
`

// releasedClients is a running instance of releasedClientSource.
type releasedClients struct {
	t     testing.TB
	stdin io.WriteCloser
	lines *bufio.Scanner // the program's output
	kill  func() error
}

// startReleasedClients starts the program with start (nil: cmd.Start). every is the interval between a user's messages.
func startReleasedClients(t testing.TB, program string, routers []string, every time.Duration, start func(*exec.Cmd) error) *releasedClients {
	t.Helper()
	cmd := exec.Command(program, strings.Join(routers, ","), every.String())
	child.EndWithParent(cmd)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if start == nil {
		start = (*exec.Cmd).Start
	}
	if err := start(cmd); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	return &releasedClients{t: t, stdin: stdin, lines: bufio.NewScanner(out), kill: cmd.Process.Kill}
}

// end stops the users and compares what they sent with what is stored. It returns the addresses that served them.
func (p *releasedClients) end(session *client.Session) (served []string) {
	p.t.Helper()
	p.stdin.Close()
	defer time.AfterFunc(time.Minute, func() { p.kill() }).Stop() //nolint:errcheck // a user that has not finished by then has lost a message
	said := map[string]int{}
	read := func(wanted func() bool) {
		for wanted() && p.lines.Scan() {
			line := p.lines.Text()
			words := strings.Fields(line)
			switch {
			case len(words) == 3 && words[0] == "said":
				said[words[1]], _ = strconv.Atoi(words[2])
			case len(words) == 2 && words[0] == "served":
				served = append(served, words[1])
			default:
				p.t.Error(line)
			}
		}
	}
	read(func() bool { return len(said) < releasedUserCount })
	if err := session.Join(p.t.Context(), "port", nil); err != nil {
		p.t.Fatal(err)
	}
	if _, err := session.Send(p.t.Context(), "port", "the end"); err != nil {
		p.t.Fatal(err)
	}
	read(func() bool { return true })
	if len(said) < releasedUserCount {
		p.t.Errorf("after a minute, only %d users have all their messages acknowledged", len(said))
	}
	all, err := simuser.ReadRoom(p.t.Context(), session, "port")
	if err != nil {
		p.t.Fatal(err)
	}
	stored := map[string]int{}
	for _, record := range all {
		if _, speaks := said[record.User]; !speaks {
			continue
		}
		stored[record.User]++
		if want := fmt.Sprint(stored[record.User]); record.Content != want {
			p.t.Errorf("record %d: %s says %s instead of %s", record.Seq, record.User, record.Content, want)
			stored[record.User], _ = strconv.Atoi(record.Content)
		}
	}
	for name, n := range said {
		if stored[name] != n {
			p.t.Errorf("%s said %d messages; the last that is stored is %d", name, n, stored[name])
		}
	}
	p.t.Logf("%d messages", len(all))
	return served
}

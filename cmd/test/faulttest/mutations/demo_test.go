package main

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/demo"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongDemoReportsLostMessages builds the shards with a defect that always shows. PX_DEMO_DEFECT selects
// another mutation; "ack before append", for example, loses a message only if a kill comes at the right moment.
func TestLongDemoReportsLostMessages(t *testing.T) {
	testlevel.Long(t)
	program := buildWith(t, cmp.Or(os.Getenv("PX_DEMO_DEFECT"), "history read off by one"))
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	said := make(chan string, 100) // with a defect, ada may miss a reply in the room
	d, err := demo.Start(ctx, program, demo.Options{OnReport: func(text string) { said <- text }})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- d.Run(ctx) }()
	defer func() {
		cancel()
		if err := cmp.Or(<-done, d.Close()); err != nil {
			t.Error(err)
		}
	}()
	ada, err := client.Connect(ctx, client.Options{Routers: []string{d.Router}, User: "ada", EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer ada.Close()
	if err := ada.Join(ctx, demo.Room, nil); err != nil {
		t.Fatal(err)
	}
	answer, lost := "", regexp.MustCompile(`^🔴 .*\*[1-9][\d,]* of [\d,]+ messages lost`)
	for n := 0; !lost.MatchString(answer); n++ {
		ada.Post(demo.Room, []string{"kill", "add"}[n%2]) //nolint:errcheck // the test fails if there is no reply
		select {
		case answer = <-said:
			t.Log(answer)
		case <-ctx.Done():
			t.Fatal("the host has not said that messages were lost")
		}
	}
	for isInRoom := false; !isInRoom; {
		records, err := simuser.ReadRoom(ctx, ada, demo.Room)
		if err != nil {
			t.Fatal(err)
		}
		isInRoom = slices.ContainsFunc(records, func(r comms.Record) bool { return r.User == demo.HostName && r.Content == answer })
	}
}

// buildWith builds px with the named mutation.
func buildWith(t *testing.T, name string) (program string) {
	t.Helper()
	root, err := moduleRoot()
	i := slices.IndexFunc(mutations, func(m mutation) bool { return m.name == name })
	if err != nil || i < 0 {
		t.Fatalf("there is no mutation %q: %v", name, err)
	}
	c, dir := &mutatedFiles{root: root, text: map[string]string{}}, t.TempDir()
	if err := c.apply(mutations[i]); err != nil {
		t.Fatal(err)
	}
	overlay, err := c.write(dir)
	if err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "px")
	if out, err := exec.Command("go", "build", "-ldflags=-w", "-overlay", overlay, "-o", program, "positivity-exchange/cmd/px").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

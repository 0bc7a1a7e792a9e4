package main

import (
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

func TestRestartCommandHasNoPasswords(t *testing.T) {
	t.Setenv("PX_SECRET", "hunter2")
	t.Setenv("PX_RATE_LIMIT", "7")
	var got string
	app := newApp()
	app.Command("shard").Before = nil
	app.Command("shard").Action = func(c *cli.Context) error { got = commandLine(c, storeConfig(c).StoreLocation()); return nil }
	args := "px shard --name s1 --data /d --no-fence-kill --join a:1 --join b:1 --join pxjoin_hunter2 --store nats://hunter2@n1,u:hunter2@n2 --nats-monitor http://u:hunter2@n1:8222"
	if err := app.Run(strings.Fields(args)); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"PX_SECRET=... px shard --name s1 ", " --data /d ", " --join a:1 --join b:1 ", " --rate-limit 7 ", " --no-fence-kill ", "@n2", "@n1:8222"} {
		if !strings.Contains(got, part) || strings.Contains(got, "hunter2") {
			t.Errorf("got %s, want %q in it", got, part)
		}
	}
}

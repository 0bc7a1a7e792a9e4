package main

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
)

func TestStatusSurvivesAnAccountChangeWithRegistrationClosed(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	router, dir := startCluster(t)
	mustRun(t, "registration", "--router", router, "--data", dir, "shut")
	interrupted := false
	status := func(ctx context.Context, guest *client.Session) (err error) {
		if !interrupted {
			interrupted = true
			mustRun(t, "user", "--router", router, "--data", dir, "reserve", "bot")
			for ; err == nil; time.Sleep(10 * time.Millisecond) {
				_, err = guest.Status(ctx)
			}
			if ctx.Err() != nil {
				t.Fatal("the guest was not disconnected")
			}
			return err
		}
		_, err = guest.Status(ctx)
		return err
	}
	app := &cli.App{HideHelp: true, ErrWriter: io.Discard, Flags: []cli.Flag{routerFlag()}, Action: func(c *cli.Context) error { return runQuery(c, forStatus, nil, status) }}
	if err := app.RunContext(t.Context(), []string{"px", "--router", router}); err != nil {
		t.Errorf("got %v, want a second attempt to succeed", err)
	}
}

func TestAnUnreachableHostNameSuggestsItsURL(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	for router, want := range map[string]bool{
		"chat.example.org:8080": true, "chat.example.org:443": true, "chat.example.org:9000": false,
		"localhost:8080": false, "10.0.0.1:8080": false, "https://chat.example.org": false,
	} {
		if got := routerHint([]string{router}); strings.Contains(got, "https://") != want {
			t.Errorf("%s: got %q, want a URL: %t", router, got, want)
		}
	}
}

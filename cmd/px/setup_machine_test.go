package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// runSetupStep runs a step of px setup with the given flags.
func runSetupStep(t *testing.T, flags string, step func(*cli.Context) ([]setting, error)) (settings []setting, err error) {
	t.Setenv("HOME", t.TempDir())
	app := newApp()
	app.Before = nil // This host may have the package.
	app.Command("setup").Action = func(c *cli.Context) error {
		settings, err = step(c)
		return err
	}
	err = cmdline.Run(t.Context(), app, strings.Fields("px setup "+flags))
	return settings, err
}

func TestSetupCarriesOptionLinesOverOrStops(t *testing.T) {
	for _, c := range []struct {
		config           unitConfig
		options, problem string
	}{
		{config: unitConfig{"ROUTER_OPTIONS": "--listen 127.0.0.1:8080"}},
		{config: unitConfig{"ROUTER_OPTIONS": "--listen :8080 --behind-proxy"}, options: "--listen=:8080 --behind-proxy=true"},
		{config: unitConfig{"ROUTER_OPTIONS": "--retention 9d", "SHARD_OPTIONS": "--retention=9d"}, options: "--retention=9d"},
		{config: unitConfig{"SHARD_OPTIONS": "--push-host a --push-host b --rooms '/a b'"},
			options: `--push-host=a --push-host=b "--rooms=/a b"`},
		{config: unitConfig{"SHARD_OPTIONS": "--gossip :7000", "MACHINE_OPTIONS": "--shards 2"}},
		{config: unitConfig{"ROUTER_OPTIONS": "--retention 9d", "SHARD_OPTIONS": "--retention 8d"},
			problem: "--retention over from SHARD_OPTIONS"},
		{config: unitConfig{"ROUTER_OPTIONS": "--listen :9000"}, problem: "--listen over from ROUTER_OPTIONS"},
		{config: unitConfig{"SHARD_OPTIONS": "--listen :8080"}, problem: "--listen over from SHARD_OPTIONS"},
		{config: unitConfig{"PX_STORE": "nats://a.example"}, problem: "--store"},
		{config: unitConfig{"PX_MACHINE": "10.0.0.1"}, problem: "already has the address"},
	} {
		got, err := runSetupStep(t, "--machine 127.0.0.1", func(ctx *cli.Context) ([]setting, error) {
			return machineSettings(ctx, c.config, nil)
		})
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%v: got the error %v, want %q", c.config, err, c.problem)
		}
		want := []setting{{"PX_MACHINE", "127.0.0.1"}}
		if c.options != "" {
			want = append(want, setting{"MACHINE_OPTIONS", c.options})
		}
		if err == nil && !slices.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", c.config, got, want)
		}
	}
}

func TestSetupCopiesOnlyTheSharedSettings(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("s3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	web := setting{"PX_WEB_URL", "https://a.example"}
	for _, c := range []struct {
		options, flags, problem string
		own                     unitConfig
		want                    []setting
	}{
		{options: "--listen :443 --acme --http :8083", want: []setting{{"WEB_OPTIONS", "--acme=true --listen=:443"}, web}},
		{options: "--tls-cert= --oidc-client-secret-file " + secret,
			want: []setting{{"WEB_OPTIONS", "--tls-cert="}, web, {"PX_OIDC_CLIENT_SECRET_FILE", joinedClientSecret}}},
		{options: "--listen 10.0.0.1:443", flags: "--listen :443", want: []setting{{"WEB_OPTIONS", "--listen=:443"}, web}},
		{options: "--listen 10.0.0.1:443", problem: "with --listen"},
		{options: "--acme", own: unitConfig{"WEB_OPTIONS": "--listen :1", web.name: web.value}},
		{own: unitConfig{web.name: "https://b.example"}, problem: "but the cluster has"},
	} {
		first := unitConfig{"WEB_OPTIONS": c.options, web.name: web.value, "PX_MACHINE": "10.0.0.1", "PX_DATA": "/data"}
		got, err := runSetupStep(t, c.flags, func(ctx *cli.Context) ([]setting, error) {
			setup, err := sharedSetup(ctx.App, first)
			if err != nil {
				return nil, err
			}
			return joinSettings(ctx, c.own, setup)
		})
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

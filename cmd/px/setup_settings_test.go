package main

import (
	"maps"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestSetupAddsMissingSettings(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	const known = "PX_WEB_URL=https://a.example\nWEB_OPTIONS='--listen :443 --acme'"
	for _, c := range []struct{ file, flags, options, problem string }{
		{"TZ=UTC", "--url https://A.example/ --acme", "--listen :443 --acme", ""},
		{"", "--url https://a.example --acme --listen :8443", "--listen :8443 --acme", ""},
		{"", "--url https://a.example", "--listen 127.0.0.1:8000 --trusted-proxy 127.0.0.1 --tls-cert= --tls-key=", ""},
		{"PX_WEB_PUSH=false", "--url https://a.example --acme", "--listen :443 --acme", ""},
		{"", "--url http://10.0.0.1:8000", "--listen :8000", ""},
		{"", "--url http://localhost:8000", "--listen localhost:8000", ""},
		{"PX_WEB_URL=https://a.example\nWEB_OPTIONS=", "--acme", "--listen :443 --acme", ""},
		{"WEB_OPTIONS='--url https://a.example --acme'", "", "--url https://a.example --acme", ""},
		{known, "--url https://a.example/ --acme", "--listen :443 --acme", ""},
		{known, "--url https://b.example --acme", "", "already has the URL"},
		{known, "--listen :444", "", "--listen differs"},
		{"WEB_OPTIONS=--listen=:80", "--url https://a.example --acme", "", "--acme differs"},
		{"", "", "", "requires --url"},
		{"", "--url a.example", "", "use a URL"},
		{"", "--url http://a.example --acme", "", "--acme requires"},
	} {
		path := writeEnvFile(t, c.file)
		config, err := cmdline.ReadEnvFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var notice strings.Builder
		app := newApp()
		app.Before = nil // This host may have the package.
		app.Command("setup").Action = func(c *cli.Context) error {
			settings, err := missingSettings(c, config)
			if err != nil {
				return err
			}
			announceWebPush(&notice, settings)
			return addSettings(path, config, settings)
		}
		err = cmdline.Run(t.Context(), app, strings.Fields("px setup "+c.flags))
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		saved, readErr := cmdline.ReadEnvFile(path)
		if readErr != nil || !maps.Equal(saved, config) {
			t.Errorf("%+v: the file has %v (%v), want %v", c, saved, readErr, config)
		}
		if err == nil && (saved["WEB_OPTIONS"] != c.options || saved["PX_WEB_URL"] == "") {
			t.Errorf("%+v: got %v", c, saved)
		}
		wantsPush := err == nil && strings.HasPrefix(saved["PX_WEB_URL"], "https:") && !strings.Contains(c.file, "PX_WEB_PUSH")
		if (saved["PX_WEB_PUSH"] == "true") != wantsPush || strings.Contains(notice.String(), "*.push.apple.com") != wantsPush {
			t.Errorf("%+v: got PX_WEB_PUSH=%s and the notice %q", c, saved["PX_WEB_PUSH"], &notice)
		}
	}
}

func TestNewServerUsesOneUnitUnlessTheOthersAreConfigured(t *testing.T) {
	for line, want := range map[setting]bool{
		{"PX_RETENTION", "90d"}:              true,
		{"ROUTER_OPTIONS", "--listen :8080"}: false,
		{"SHARD_OPTIONS", "--retention 90d"}: false,
	} {
		config, err := cmdline.ReadEnvFile("../../resources/package/px.conf")
		if err != nil {
			t.Fatal(err)
		}
		config[line.name] = line.value
		if err := addSettings(writeEnvFile(t, ""), config, newServerSettings(config)); err != nil {
			t.Fatal(err)
		}
		if got := unitConfig(config).usesMachineUnit(); got != want {
			t.Errorf("%v: got %t, want %t", line, got, want)
		}
	}
}

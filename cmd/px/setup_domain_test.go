package main

import (
	"maps"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestSetupPlansDomains(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	// The earlier URLs are those that changeDomain has collected. The first is in the file.
	for _, c := range []struct{ earlier, flags, old, problem string }{
		{"https://a.test,https://a.test", "--url https://b.test", "https://a.test", ""},
		{"https://a.test,https://z.test", "--url https://b.test", "https://a.test https://z.test", ""},
		{"https://a.test,https://z.test", "--url https://b.test --retire-url https://Z.test/", "https://a.test", ""},
		{"https://a.test,http://z.test", "--url https://b.test", "https://a.test", ""},
		{"https://a.test", "--url https://b.test --retire-url https://b.test", "", "no such old URL"},
		{"https://a.test", "--url https://b.test:8443", "", "only the host name"},
		{"http://a.test", "--url https://b.test", "", "only the host name"},
	} {
		var got domains
		app := newApp()
		app.Before = nil // This host may have the package.
		app.Command("setup").Action = func(ctx *cli.Context) (err error) {
			earlier, _ := cmdline.ParseOldURLs(c.earlier)
			wanted, _ := parseWebURL(ctx, "url")
			got, err = planDomains(ctx, unitConfig{"PX_WEB_URL": earlier[0].String()}, wanted, earlier)
			return err
		}
		err := cmdline.Run(t.Context(), app, strings.Fields("px setup "+c.flags))
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if strings.Join(got.old, " ") != c.old {
			t.Errorf("%+v: got the old URLs %v", c, got.old)
		}
	}
}

func TestReplaceSettingsKeepsOtherLines(t *testing.T) {
	path := writeEnvFile(t, "PX_WEB_URL=https://a.test\nPX_WEB_URL_X=kept\n PX_WEB_URL='https://b.test'")
	if err := replaceSettings(path, []setting{{"PX_WEB_URL", "https://c.test"}}); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"PX_WEB_URL": "https://c.test", "PX_WEB_URL_X": "kept"}
	if got, err := cmdline.ReadEnvFile(path); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

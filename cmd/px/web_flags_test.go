package main

import (
	"errors"
	"flag"
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestWebFlagsAreChecked(t *testing.T) {
	t.Setenv("PX_SECRET", strings.Repeat("ab", 32))
	for flags, want := range map[string]string{ // "": valid
		"--url https://Chat.example.org:443/ --acme --trusted-proxy 10.0.0.0/8 --http off": "",
		"--url chat.example.org":                             "use a URL without a path",
		"--url https://example.org/chat":                     "use a URL without a path",
		"--acme":                                             "--acme requires --url",
		"--acme --url http://chat.example.org":               "--acme requires --url",
		"--acme --url https://192.0.2.1":                     "--acme requires --url",
		"--acme --url https://a.test --acme-directory x":     "--acme-directory",
		"--acme --tls-cert c --tls-key k":                    "cannot be combined",
		"--tls-cert c":                                       "--tls-key",
		"--tls-cert c --tls-key k --url http://a.test":       "must start with https://",
		"--trusted-proxy nginx":                              "use an IP address or a network",
		"--preview-host 10.0.0.1 --preview-host 10.1.0.0/16": "",
		"--preview-host off":                                 "",
		"--preview-host https://a.test":                      "use a host",
		"--preview-host *.a.test":                            "without wildcards",
		"--preview-host 10.0.0.0/8":                          "also list the hosts",
		"--max-sessions 0":                                   "use 1 or more",
	} {
		app := newApp()
		app.Writer = io.Discard
		err := app.RunContext(t.Context(), append([]string{"px", "web", "--check-config", "--data", t.TempDir(), "--router", "127.0.0.1:1"}, strings.Fields(flags)...))
		if want == "" && err != nil || want != "" && (!errors.Is(err, cmdline.ErrUsage) || !strings.Contains(err.Error(), want)) {
			t.Errorf("px web %s: got %v, want %q", flags, err, want)
		}
	}
}

func TestCheckConfigWarnsOfAUselessPreviewHost(t *testing.T) {
	t.Setenv("PX_SECRET", strings.Repeat("ab", 32))
	for _, command := range []string{"web --router 127.0.0.1:1", "up --web 127.0.0.1:0"} {
		var warnings strings.Builder
		app := newApp()
		app.Writer, app.ErrWriter = io.Discard, &warnings
		args := strings.Fields("px " + command + " --check-config --preview-host .a.test --data")
		err := app.RunContext(t.Context(), append(args, t.TempDir()))
		if err != nil || strings.Count(warnings.String(), `warning: --preview-host ".a.test" matches no link`) != 1 {
			t.Errorf("px %s: got %v and %q, want one warning", command, err, &warnings)
		}
	}
}

func TestWebURLIsWrittenAsBrowsersSendIt(t *testing.T) {
	for text, want := range map[string]string{ // "": rejected
		"http://bücher.test":         "http://xn--bcher-kva.test",
		"https://BÜCHER.test:443/":   "https://xn--bcher-kva.test",
		"http://bu\u0308cher.test:8": "http://xn--bcher-kva.test:8",
		"https://straße.test":        "https://xn--strae-oqa.test",
		"https://例え。test":            "https://xn--r8jz45g.test",
		"http://my_host:8000":        "http://my_host:8000",
		"http://a\u202eb.test":       "",
	} {
		flags := flag.NewFlagSet("web", flag.ContinueOnError)
		flags.String("url", text, "")
		got, err := parseWebURL(cli.NewContext(nil, flags, nil), "url")
		if (err != nil) != (want == "") || err == nil && got.String() != want {
			t.Errorf("%q: got %v, %v, want %q", text, got, err, want)
		}
	}
}

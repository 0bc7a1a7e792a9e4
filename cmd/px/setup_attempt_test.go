package main

import (
	"errors"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestSettingsOfAFailedSetupDoNotStick(t *testing.T) {
	const first, second = "--url https://a.example --acme", "--url http://b.example:81"
	portTaken := errors.New("port 443 is taken")
	kept := unitConfig{"PX_WEB_URL": "https://a.example", "WEB_OPTIONS": "--listen :443 --acme", "PX_WEB_PUSH": "true"}
	for name, c := range map[string]struct {
		outcome     error // of the first run
		edit, flags string
		want        unitConfig
	}{
		"other flags": {portTaken, "", second, unitConfig{"PX_WEB_URL": "http://b.example:81", "WEB_OPTIONS": "--listen :81"}},
		"no flags":    {portTaken, "", "", kept},
		"edited":      {portTaken, "--http :1", second, unitConfig{"PX_WEB_URL": "http://b.example:81", "WEB_OPTIONS": "--http :1"}},
		"successful":  {nil, "", "--url https://a.example", kept},
	} {
		attempt := setupAttempt{writeEnvFile(t, "# mine\n"), t.TempDir()}
		run := func(flags string, outcome error) error {
			config, err := cmdline.ReadEnvFile(attempt.config)
			if err != nil {
				return err
			}
			_, err = runSetupStep(t, flags, func(c *cli.Context) ([]setting, error) {
				return nil, attempt.run(c, config, func(c *cli.Context, config unitConfig) error {
					settings, err := missingSettings(c, config)
					return errors.Join(err, attempt.add(c, config, settings), outcome)
				})
			})
			return err
		}
		if err := run(first, c.outcome); !errors.Is(err, c.outcome) {
			t.Fatalf("%s: %v", name, err)
		}
		if c.edit != "" {
			if err := addSettings(attempt.config, unitConfig{}, []setting{{"WEB_OPTIONS", c.edit}}); err != nil {
				t.Fatal(err)
			}
		}
		if err := run(c.flags, nil); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got, err := cmdline.ReadEnvFile(attempt.config); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v (%v), want %v", name, got, err, c.want)
		}
		text, _ := os.ReadFile(attempt.config)
		if !strings.HasPrefix(string(text), "# mine\n") || strings.Count(string(text), "PX_WEB_URL") != 1 {
			t.Errorf("%s: the file is:\n%s", name, text)
		}
	}
}

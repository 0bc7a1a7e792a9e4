package main

import (
	"errors"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/comms"
)

// flag returns a string flag that can also be set with its PX_ environment variable.
func flag(name, value, usage string) *cli.StringFlag {
	return &cli.StringFlag{Name: name, Value: value, Usage: usage, EnvVars: []string{env(name)}}
}

func boolFlag(name, usage string) *cli.BoolFlag {
	return &cli.BoolFlag{Name: name, Usage: usage, DisableDefaultText: true, EnvVars: []string{env(name)}}
}

func jsonFlag(usage string) *cli.BoolFlag { return boolFlag("json", usage) }

// timeFlag returns a duration flag that also accepts days and weeks, as in 2d. Read it with c.Duration.
func timeFlag(name string, value time.Duration, usage string) cli.Flag {
	return &cli.GenericFlag{Name: name, Value: (*durationValue)(&value), Usage: usage}
}

// durationValue is the value of a timeFlag.
type durationValue time.Duration

func (t *durationValue) Set(typed string) error {
	d, ok := comms.ParseTime(typed)
	if !ok {
		var err error
		if d, err = time.ParseDuration(typed); err != nil || d < 0 {
			return errors.New("no time")
		}
	}
	*t = durationValue(d)
	return nil
}

// String returns "" for zero, so that the help shows no default.
func (t *durationValue) String() string {
	if t == nil || *t == 0 {
		return ""
	}
	return shortDuration(time.Duration(*t))
}

// shortDuration formats d without trailing zero units: 24h instead of 24h0m0s.
func shortDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// defaultRouter is the address that commands use if no router is configured.
const defaultRouter = "localhost:8080"

func routerFlag() cli.Flag {
	return flag("router", defaultRouter, "`ADDR` of a router (HOST or HOST:PORT, the port is 8080 if left out), or several separated by commas")
}

// env returns the name of a flag's environment variable, such as PX_LOG_LEVEL for log-level.
func env(name string) string {
	b := []byte("PX_" + name)
	for i, c := range b {
		switch {
		case c >= 'a' && c <= 'z':
			b[i] = c - 'a' + 'A'
		case c == '-':
			b[i] = '_'
		}
	}
	return string(b)
}

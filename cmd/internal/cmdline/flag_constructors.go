package cmdline

import (
	"errors"
	"reflect"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/comms"
)

// StringFlag returns a string flag that can also be set with its PX_ environment variable.
func StringFlag(name, value, usage string) *cli.StringFlag {
	return &cli.StringFlag{Name: name, Value: value, Usage: usage, EnvVars: []string{EnvName(name)}}
}

// FileFlag returns a StringFlag whose value is the path of a file.
func FileFlag(name, usage string) *cli.StringFlag {
	flag := StringFlag(name, "", usage)
	flag.TakesFile = true
	return flag
}

// BoolFlag returns a boolean flag that can also be set with its PX_ environment variable.
func BoolFlag(name, usage string) *cli.BoolFlag {
	return &cli.BoolFlag{Name: name, Usage: usage, DisableDefaultText: true, EnvVars: []string{EnvName(name)}}
}

// JSONFlag returns the --json flag.
func JSONFlag(usage string) *cli.BoolFlag { return BoolFlag("json", usage) }

// roomFlagUsage identifies the flag that RoomFlag returns.
const roomFlagUsage = "the name of the `ROOM`; an alternative to giving the room as the first argument"

// RoomFlag returns the --room flag of a command whose first argument is a room. FlagsFirst turns its value into that
// argument. The flag has no environment variable, which would shift the arguments of existing scripts.
func RoomFlag() cli.Flag { return &cli.StringFlag{Name: "room", Usage: roomFlagUsage} }

func isRoomFlag(f cli.Flag) bool { return flagField(f, "Usage").String() == roomFlagUsage }

// Group lists flags under a heading in the help, unless they already have one.
func Group(heading string, flags ...cli.Flag) []cli.Flag {
	for _, f := range flags {
		if flagTopic(f) == "" {
			flagField(f, "Category").SetString(heading)
		}
	}
	return flags
}

// Hide omits flags from the help and from completion.
func Hide(flags ...cli.Flag) []cli.Flag {
	for _, f := range flags {
		flagField(f, "Hidden").SetBool(true)
	}
	return flags
}

// IgnoreEnvironment removes a flag's environment variables.
func IgnoreEnvironment(f cli.Flag) cli.Flag {
	flagField(f, "EnvVars").SetZero()
	return f
}

// flagField returns a field that all of the library's flag types have, but for which they have no setter.
func flagField(f cli.Flag, name string) reflect.Value {
	return reflect.ValueOf(f).Elem().FieldByName(name)
}

// TimeFlag returns a duration flag that also accepts days and weeks, as in 2d. Read it with c.Duration.
func TimeFlag(name string, value time.Duration, usage string) cli.Flag {
	return &cli.GenericFlag{Name: name, Value: (*durationValue)(&value), Usage: usage}
}

// durationValue is the value of a TimeFlag.
type durationValue time.Duration

func (t *durationValue) Set(typed string) error {
	d, ok := comms.ParseTime(typed)
	if !ok {
		var err error
		if d, err = time.ParseDuration(typed); err != nil || d < 0 {
			return errors.New("invalid duration")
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
	return ShortDuration(time.Duration(*t))
}

// ShortDuration formats d without trailing zero units: 24h instead of 24h0m0s.
func ShortDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// EnvName returns the name of a flag's environment variable, such as PX_LOG_LEVEL for log-level.
func EnvName(name string) string {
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

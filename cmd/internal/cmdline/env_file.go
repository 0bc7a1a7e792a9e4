package cmdline

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/resources/textfile"
)

// EnvFileFlag returns the --env-file flag. Run loads the file before it parses the other flags.
func EnvFileFlag() cli.Flag {
	return StringFlag("env-file", "", "read settings from `FILE`, such as /etc/px.conf, which has one PX_ variable per line. Flags and environment variables override the settings in the file")
}

// loadEnvFile sets the variables of --env-file that the environment does not have in any spelling. args is the result
// of FlagsFirst.
func loadEnvFile(app *cli.App, args []string) error {
	path := envFilePath(app, args)
	if path == "" {
		return nil
	}
	text, err := textfile.Read(path)
	if err != nil {
		return fmt.Errorf("cannot read --env-file: %w", err)
	}
	variables, err := parseEnvFile(string(text))
	if err != nil {
		return Usagef("--env-file %s: %v", path, err)
	}
	inherited := map[string]bool{}
	for name := range variables {
		inherited[name] = slices.ContainsFunc(variableNames(name), func(spelling string) bool {
			_, isSet := os.LookupEnv(spelling)
			return isSet
		})
	}
	for name, value := range variables {
		if inherited[name] {
			continue
		}
		if err := os.Setenv(name, value); err != nil {
			return Usagef("--env-file %s: cannot set %s: %v", path, name, err)
		}
	}
	return nil
}

// envFilePath returns the value of --env-file or its variable, or "" if the command has no such flag.
func envFilePath(app *cli.App, args []string) string {
	if len(args) < 2 {
		return ""
	}
	command := app.Command(args[1])
	if command == nil || FindFlag(command, "env-file") == nil {
		return ""
	}
	path := os.Getenv(EnvName("env-file"))
	for i := 2; i < len(args) && looksLikeFlag(args[i]) && args[i] != "--"; i++ {
		name := FlagName(args[i])
		_, value, _ := strings.Cut(args[i], "=")
		if _, takesValue := KnownFlag(command, args[i]); takesValue {
			i++
			value = args[i]
		}
		if name == "env-file" {
			path = value
		}
	}
	return path
}

// assignment matches the start of a line that sets a variable.
var assignment = regexp.MustCompile(`^(?:export\s+)?([A-Za-z_]\w*)[ \t]*=[ \t]*`)

// parseEnvFile returns the PX_ variables of a file in the format of systemd's EnvironmentFile. Errors never quote the
// file, which may contain secrets.
func parseEnvFile(text string) (map[string]string, error) {
	text = textfile.NormalizeLineEnds(text)
	variables := map[string]string{}
	for rest := text; ; {
		if rest = strings.TrimLeft(rest, " \t\n"); rest == "" {
			return variables, nil
		}
		if rest[0] == '#' || rest[0] == ';' {
			_, rest, _ = strings.Cut(rest, "\n")
			continue
		}
		line := 1 + strings.Count(text[:len(text)-len(rest)], "\n")
		m := assignment.FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf("line %d: expected NAME=VALUE", line)
		}
		value, after, err := cutValue(rest[len(m[0]):])
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		if rest = after; strings.HasPrefix(m[1], "PX_") {
			variables[m[1]] = value
		}
	}
}

// cutValue splits text after the value that it begins with. Quotes and trailing backslashes continue a value on the
// next line. Variables are not expanded.
func cutValue(text string) (value, rest string, err error) {
	var out []byte
	var quote byte
	kept := 0 // length of out without trailing unquoted spaces
	i := 0
	for ; i < len(text) && (quote != 0 || text[i] != '\n'); i++ {
		switch c := text[i]; {
		case quote != 0 && c == quote:
			quote = 0
		case i == 0 && (c == '"' || c == '\''):
			quote = c
		case c == '\\' && i+1 < len(text) && (quote == 0 || quote == '"' && strings.IndexByte("\"\\`$\n", text[i+1]) >= 0):
			if i++; text[i] != '\n' {
				out = append(out, text[i])
				kept = len(out)
			}
		default:
			if out = append(out, c); quote != 0 || c != ' ' && c != '\t' {
				kept = len(out)
			}
		}
	}
	if quote != 0 {
		return "", "", errors.New("the closing quote is missing")
	}
	return string(out[:kept]), text[i:], nil
}

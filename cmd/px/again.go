package main

import (
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"
)

// startWords says how this process is started again, for px top: the command, and the machine on which it is given.
func startWords(command string) string {
	if os.Getenv("SYSTEMD_EXEC_PID") == strconv.Itoa(os.Getpid()) {
		groups, _ := os.ReadFile("/proc/self/cgroup") //nolint:errcheck // then the command itself is told
		if start := systemdStart(string(groups)); start != "" {
			command = start
		}
	}
	if host, err := os.Hostname(); err == nil {
		command += "  # on " + host
	}
	return command
}

// systemdStart returns the command that starts the service with these control groups; "": they name none.
func systemdStart(groups string) string {
	for _, group := range strings.Fields(groups) {
		switch unit, isService := strings.CutSuffix(path.Base(group), ".service"); {
		case !isService:
		case strings.Contains(group, "/user@"):
			return "systemctl --user start " + quoted(unit)
		default:
			return "systemctl start " + quoted(unit)
		}
	}
	return ""
}

// commandLine returns the command that is running, with all flags that were typed or set by variables, and without passwords.
func commandLine(c *cli.Context, place string) string {
	line := "px " + c.Command.Name
	if os.Getenv("PX_SECRET") != "" {
		line = "PX_SECRET=... " + line
	}
	for _, f := range c.Command.Flags {
		name := f.Names()[0]
		if !c.IsSet(name) {
			continue
		}
		values := []string{c.String(name)}
		switch f := f.(type) {
		case *cli.BoolFlag:
			if values = nil; c.Bool(name) {
				line += " --" + name
			}
		case *cli.StringSliceFlag:
			values = c.StringSlice(name)
		case *cli.StringFlag:
			if isPath := strings.Contains(f.Usage, "`FILE`") || strings.Contains(f.Usage, "`DIR`"); isPath && values[0] != "" {
				values[0], _ = filepath.Abs(values[0]) //nolint:errcheck // px has found the file
			}
		}
		for _, value := range values {
			if name == "log" && value != "" {
				value = place
			} else if u, err := url.Parse(value); err == nil && u.User != nil {
				value = u.Redacted()
			}
			line += " --" + name + " " + quoted(value)
		}
	}
	return line
}

// quoted returns a word as a shell takes it.
func quoted(word string) string {
	if regexp.MustCompile(`^[\w@%+=:,./-]+$`).MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

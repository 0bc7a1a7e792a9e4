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

// restartCommand returns the hint that px top shows for restarting this process: command, or the systemctl command if
// systemd started the process, followed by the host name.
func restartCommand(command string) string {
	if os.Getenv("SYSTEMD_EXEC_PID") == strconv.Itoa(os.Getpid()) {
		groups, _ := os.ReadFile("/proc/self/cgroup") //nolint:errcheck // then the command itself is told
		if start := systemdStartCommand(string(groups)); start != "" {
			command = start
		}
	}
	if host, err := os.Hostname(); err == nil {
		command += "  # on " + host
	}
	return command
}

// systemdStartCommand returns the systemctl command for the service named in groups, the content of
// /proc/self/cgroup. It returns "" if there is no such service.
func systemdStartCommand(groups string) string {
	for _, group := range strings.Fields(groups) {
		switch unit, isService := strings.CutSuffix(path.Base(group), ".service"); {
		case !isService:
		case strings.Contains(group, "/user@"):
			return "systemctl --user start " + shellQuote(unit)
		default:
			return "systemctl start " + shellQuote(unit)
		}
	}
	return ""
}

// commandLine reconstructs the running command with every flag that was set on the command line or in the
// environment. Passwords are redacted, and store replaces the value of --log.
func commandLine(c *cli.Context, store string) string {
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
				value = store
			} else if u, err := url.Parse(value); err == nil && u.User != nil {
				value = u.Redacted()
			}
			line += " --" + name + " " + shellQuote(value)
		}
	}
	return line
}

// shellQuote quotes word for a POSIX shell, if necessary.
func shellQuote(word string) string {
	if regexp.MustCompile(`^[\w@%+=:,./-]+$`).MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

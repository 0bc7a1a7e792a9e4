package service

import (
	"os"
	"path"
	"strconv"
	"strings"

	"positivity-exchange/client/command/syntax"
)

// RestartCommand returns the hint that px top shows for restarting this process: command, or the systemctl command if
// systemd started the process, followed by the host name.
func RestartCommand(command string) string {
	if os.Getenv("SYSTEMD_EXEC_PID") == strconv.Itoa(os.Getpid()) {
		groups, _ := os.ReadFile("/proc/self/cgroup") // on error, the hint shows command unchanged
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
			return "systemctl --user start " + syntax.ShellQuote(unit)
		default:
			return "systemctl start " + syntax.ShellQuote(unit)
		}
	}
	return ""
}

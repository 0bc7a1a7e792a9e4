package access

import (
	"regexp"
	"strings"
)

// hostPort matches a network address that is not part of a URL or a time of day.
const hostPort = `(?:\[[0-9a-f:.]+\]|(?:\d+\.){3}\d+|[a-z][\w.-]*):\d{2,5}\b`

var (
	// terminalAdvice matches a px command or a flag.
	terminalAdvice = regexp.MustCompile(routerCommand.String() +
		`|\bpx (?:accept-loss|access|backup|bot|client|config|drain|files|help|repair|search|send|space|sso|tail|up)\b|(?:^|\s)--[a-z]`)
	routerPrefix = regexp.MustCompile(`\brouter ` + hostPort + `: `)
	address      = regexp.MustCompile(`(^|[\s(])(?:(?:the )?(?:router|shard) )?` + hostPort + `(?:(?:,|->)` + hostPort + `)*`)
	parenthesis  = regexp.MustCompile(` \([^()]*\)`)
)

// buttons replaces the slash commands in servers' errors with the browser's controls.
var buttons = strings.NewReplacer(
	"with /claim", "under “Account and devices”",
	", or /register first", ", or register first",
	"with /device on a logged-in device", "with “Link another device” on a logged-in device",
	"; /unpin one first", "; unpin one first",
)

// ForBrowser rewrites the error of a request for a user who has no terminal. It replaces server addresses, and the
// advice that needs a command line. Servers do not know what client shows their errors. Never pass any other text,
// which may contain what a user wrote: a client chooses its own advice with state.State.Advice.
func ForBrowser(failure string) string { return buttons.Replace(withoutCommandLines(failure)) }

func withoutCommandLines(notice string) string {
	if !strings.ContainsAny(notice, ":;(") {
		return notice
	}
	notice = routerPrefix.ReplaceAllString(notice, "")
	notice = address.ReplaceAllString(notice, "${1}the server")
	notice = parenthesis.ReplaceAllStringFunc(notice, func(aside string) string {
		if terminalAdvice.MatchString(aside) {
			return ""
		}
		return aside
	})
	at := terminalAdvice.FindStringIndex(notice)
	if at == nil {
		return notice
	}
	// The advice is the last clause or, as in "… with /claim or px user register", the last alternative.
	before := notice[:at[0]]
	if cut, is := strings.CutSuffix(before, " or "); is {
		return cut
	}
	end := max(strings.LastIndex(before, "; "), strings.LastIndex(before, ": "))
	if end < 0 {
		return notice
	}
	if strings.Contains(notice[end:], "operator") && !strings.Contains(notice[:end], "operator") {
		return notice[:end] + "; ask an operator"
	}
	return notice[:end]
}

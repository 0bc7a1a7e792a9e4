package cmdline

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/resources/textfile"
)

// ParseEnvFile accepts more than systemd does, and must go on doing so. This file has systemd's own rules, only to warn
// of the differences.

const quotedPattern = `'[^']*'|"(?:\\.|[^"\\])*"`

var (
	// systemdEntry matches a comment, or a line with its name, quoted parts and unquoted rest. Before systemd 254, a
	// backslash continues a comment too.
	systemdEntry = regexp.MustCompile(`(?s)[#;](?:\\.|[^\\\r\n])*|` +
		`([^\s][^=\r\n]*)(?:=((?:[ \t]*(?:` + quotedPattern + `))*)[ \t]*((?:[ \t]*(?:\\.|[^\\ \t\r\n]))*))?`)
	quotedPart     = regexp.MustCompile(`(?s)` + quotedPattern)
	quotedEscape   = regexp.MustCompile("\\\\(?:([\"\\\\`$])|\n)")
	unquotedEscape = regexp.MustCompile(`(?s)\\(?:[\r\n]|(.))`)
)

// parseAsSystemd returns the variables that a unit gets from an EnvironmentFile.
func parseAsSystemd(content []byte) map[string]string {
	variables := map[string]string{}
	if bytes.IndexByte(content, 0) >= 0 { // UTF-16
		return variables
	}
	for _, entry := range systemdEntry.FindAllStringSubmatch(string(content), -1) {
		value := ""
		for _, part := range quotedPart.FindAllString(entry[2], -1) {
			if part[0] == '"' {
				part = quotedEscape.ReplaceAllString(part, "$1")
			}
			value += part[1 : len(part)-1]
		}
		variables[strings.TrimRight(entry[1], " \t")] = value + unquotedEscape.ReplaceAllString(entry[3], "$1")
	}
	return variables
}

// WarnOfSystemdDifferences prints a warning for each variable of a file that px's units would lack, or get with another
// value. It prints no values, which may be secret. ReadEnvFile reports a file that is unreadable or invalid.
func WarnOfSystemdDifferences(w io.Writer, path string) {
	content, _ := os.ReadFile(path)
	text, _ := io.ReadAll(textfile.NewReader(bytes.NewReader(content)))
	lines := map[string]int{}
	own, _ := parseEnvFile(string(text), lines)
	ofSystemd := parseAsSystemd(content)
	for _, name := range slices.SortedFunc(maps.Keys(own), func(a, b string) int { return lines[a] - lines[b] }) {
		value, isSet := ofSystemd[name]
		_, isExported := ofSystemd["export "+name]
		var problem string
		switch {
		case isSet && value == own[name]:
			continue
		case isExported:
			problem = `ignores %s; remove "export"`
		case isSet:
			problem = "reads another value for %s; put the whole value in one pair of quotes, and use Unix line ends"
		default:
			problem = `may ignore %s; write NAME=VALUE, in UTF-8 without a byte-order mark, and end no comment with "\"`
		}
		fmt.Fprintf(w, "px: warning: %s, line %d: systemd %s\n", path, lines[name], fmt.Sprintf(problem, name))
	}
}

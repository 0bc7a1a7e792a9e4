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

// Two programs read /etc/px.conf: systemd, which passes its variables to px's services, and px commands that run in a
// shell, which use ParseEnvFile. Both read an ordinary NAME=VALUE line alike. But ParseEnvFile also accepts lines that
// systemd ignores, such as "export NAME=VALUE", so a setting can work in the shell and be missing in the service. This
// file parses the configuration a second time, by systemd's rules, and warns wherever the results differ.

// The syntax of systemd's EnvironmentFile. A value is any number of quoted strings, followed by unquoted text.
const (
	commentPattern  = `[#;](?:\\.|[^\\\r\n])*` // before systemd 254, a backslash continues a comment in the next line
	namePattern     = `[^\s][^=\r\n]*`
	quotedPattern   = `'[^']*'|"(?:\\.|[^"\\])*"`
	unquotedPattern = `(?:[ \t]*(?:\\.|[^\\ \t\r\n]))*` // the rest of the line, without trailing white space
	valuePattern    = `((?:[ \t]*(?:` + quotedPattern + `))*)[ \t]*(` + unquotedPattern + `)`
)

var (
	// systemdEntry matches a comment or an assignment. Its groups are the name, the quoted strings and the unquoted text.
	systemdEntry = regexp.MustCompile(`(?s)` + commentPattern + `|(` + namePattern + `)(?:=` + valuePattern + `)?`)
	quotedPart   = regexp.MustCompile(`(?s)` + quotedPattern)

	// These match a backslash sequence. Group 1 is the character that it stands for, and is empty for a continued line.
	quotedEscape   = regexp.MustCompile("\\\\(?:([\"\\\\`$])|\n)")
	unquotedEscape = regexp.MustCompile(`(?s)\\(?:[\r\n]|(.))`)
)

// parseAsSystemd returns the variables that systemd would read from a file with this content.
func parseAsSystemd(content []byte) map[string]string {
	variables := map[string]string{}
	if bytes.IndexByte(content, 0) >= 0 { // The file is probably UTF-16, which systemd cannot read.
		return variables
	}
	for _, entry := range systemdEntry.FindAllStringSubmatch(string(content), -1) {
		name, quoted, unquoted := entry[1], entry[2], entry[3]
		value := ""
		for _, part := range quotedPart.FindAllString(quoted, -1) {
			if part[0] == '"' {
				part = quotedEscape.ReplaceAllString(part, "$1")
			}
			value += part[1 : len(part)-1]
		}
		variables[strings.TrimRight(name, " \t")] = value + unquotedEscape.ReplaceAllString(unquoted, "$1")
	}
	return variables
}

// WarnOfSystemdDifferences prints a warning for each variable in a file that systemd would ignore, or read differently
// than px. It prints no values, which may be secret. It ignores errors in the file, because ReadEnvFile reports them.
func WarnOfSystemdDifferences(w io.Writer, path string) {
	content, _ := os.ReadFile(path)
	text, _ := io.ReadAll(textfile.NewReader(bytes.NewReader(content)))
	lines := map[string]int{} // the line number of each variable
	ofPx, _ := parseEnvFile(string(text), lines)
	ofSystemd := parseAsSystemd(content)
	for _, name := range slices.SortedFunc(maps.Keys(ofPx), func(a, b string) int { return lines[a] - lines[b] }) {
		value, isSet := ofSystemd[name]
		_, isExported := ofSystemd["export "+name]
		var problem string
		switch {
		case isSet && value == ofPx[name]:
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

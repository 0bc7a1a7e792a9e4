package payload

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// credentialKey matches the names of fields that authenticate the sender to another service.
var credentialKey = regexp.MustCompile(
	`(?i)(?:token|secret|password|passwd|pwd|passphrase|credentials?|authorization|(?:access|api|private|secret)[_-]?key)\]?$`)

// formatKeyValues displays a value as "key: value" lines, with nested values indented. Strings are not escaped or
// converted.
func formatKeyValues(v *value) string {
	return strings.TrimSuffix(string(appendOutline(nil, v, "")), "\n")
}

func appendOutline(b []byte, v *value, indent string) []byte {
	const maxIndent = 16 // limited, or indentation would multiply the size of deeply nested values
	switch {
	case v.text == "" && len(v.items) == 0:
		return b
	case v.key != "" && credentialKey.MatchString(v.key):
		return append(b, indent+labelled(v.key, "…")+"\n"...)
	case len(v.items) == 0:
		return append(b, indent+labelled(v.key, v.text)+"\n"...)
	}
	start := len(b)
	if v.key != "" || indent != "" {
		heading := "-"
		if v.key != "" {
			heading = v.key + ":"
		}
		b = append(b, indent+heading+"\n"...)
		indent = (indent + "  ")[:min(len(indent)+2, maxIndent)]
	}
	empty := len(b)
	for _, item := range v.unconsumed() {
		b = appendOutline(b, item, indent)
	}
	if len(b) == empty {
		return b[:start]
	}
	return b
}

// hasCredential reports whether formatKeyValues would mask anything in a value.
func hasCredential(v *value) bool {
	return credentialKey.MatchString(v.key) || slices.ContainsFunc(v.items, hasCredential)
}

// formatUnknownJSON displays JSON in which no field is known. It stays as it is, unless it has a credential, or escapes
// that would make its strings unreadable.
func formatUnknownJSON(raw []byte) string {
	if root, err := parseJSON(raw); err == nil && (hasCredential(root) || bytes.ContainsRune(raw, '\\')) {
		return formatKeyValues(root)
	}
	var b bytes.Buffer
	if len(raw) <= 2000 && json.Indent(&b, raw, "", "  ") == nil {
		raw = b.Bytes()
	}
	return fenced(string(raw))
}

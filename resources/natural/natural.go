// Package natural sorts names that end with a number, such as those of shards, in the order that users expect.
package natural

import (
	"cmp"
	"strings"
)

// Compare orders names so that s9 comes before s10.
func Compare(a, b string) int {
	const digits = "0123456789"
	byPrefix := strings.Compare(strings.TrimRight(a, digits), strings.TrimRight(b, digits))
	return cmp.Or(byPrefix, len(a)-len(b), strings.Compare(a, b))
}

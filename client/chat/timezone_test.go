package chat

import (
	"strings"
	"testing"
)

func TestTimeZoneValues(t *testing.T) {
	for value, valid := range map[string]bool{
		"Europe/Berlin": true, "America/Argentina/Buenos_Aires": true, "Etc/GMT+5": true, ` "UTC"`: true, "off": true,
		"Mars/Olympus": false, "Europe": false, "Local": false, "localtime": false, "/etc/localtime": false, "../UTC": false,
		"Europe/Berlin now": false, strings.Repeat("A", 65): false,
	} {
		if _, err := ZoneFact(value); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid=%v", value, err, valid)
		}
	}
}

package cmdline

import (
	"testing"
	"time"
)

// TestDurationFlagAcceptsDaysAndWeeks also checks that the printed value is accepted by time.ParseDuration, which has no days
// or weeks.
func TestDurationFlagAcceptsDaysAndWeeks(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{"2d": "48h", "1w": "168h", "10m": "10m", "1h30m": "1h30m", "90s": "1m30s", "100ms": "100ms", "20h0m10s": "20h0m10s", "0s": ""} {
		var value durationValue
		if err := value.Set(typed); err != nil || value.String() != want {
			t.Errorf("%s: got %s, %v; want %s", typed, value.String(), err, want)
		}
		if read, err := time.ParseDuration(value.String()); want != "" && (err != nil || read != time.Duration(value)) {
			t.Errorf("%s: read as %s, %v", typed, read, err)
		}
	}
}

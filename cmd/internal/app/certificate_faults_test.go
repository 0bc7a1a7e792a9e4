package app

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

func TestOnlyRecentACMEFailuresAreFaults(t *testing.T) {
	data := t.TempDir()
	file := filepath.Join(data, machine.ACMEDir, "ca.test", "chat.test"+machine.ACMEFailingSuffix)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for age, want := range map[time.Duration]int{0: 1, 2 * acmeFailureLifetime: 0} {
		if got := certificateFaults(data, time.Now().Add(age)); len(got) != want {
			t.Errorf("after %v: got %v, want %d faults", age, got, want)
		}
	}
}

package relay

import (
	"errors"
	"testing"
)

func TestPrivateRoomNamesAreRedacted(t *testing.T) {
	for room, want := range map[string]string{"ada+bob": "private: record 5 of #private", "go": "go: record 5 of #go"} {
		if name, why := redactRoom(room, errors.New("record 5 of #"+room)); name+": "+why != want {
			t.Errorf("the log has %s: %s", name, why)
		}
	}
}

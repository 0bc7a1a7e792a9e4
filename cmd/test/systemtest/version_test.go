package systemtest

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// TestVersion covers every way to ask, because errors may tell users that they need a newer px.
func TestVersion(t *testing.T) {
	t.Parallel()
	out, errs, code := px("version")
	if code != 0 || errs != "" || !strings.HasPrefix(out, "px "+comms.Release+",") || !strings.Contains(out, runtime.Version()+" "+runtime.GOOS+"/"+runtime.GOARCH+"\n") || !strings.Contains(out, "\nprotocols: client 1, node 1\nstorage: SQLite schema 8, JetStream schema 8\n") {
		t.Errorf("%d, %s%s", code, out, errs)
	}
	for _, flag := range []string{"--version", "-v"} {
		if again, errs, code := px(flag); code != 0 || again != out || errs != "" {
			t.Errorf("%s: %d, %s%s", flag, code, again, errs)
		}
	}
	text, _, _ := px("version", "--json")
	var got struct {
		Version, Go                      string
		Wire, Members, SQLite, JetStream int
	}
	if err := json.Unmarshal([]byte(text), &got); err != nil || got.Wire != 1 || got.Members != 1 || got.SQLite != 8 || got.JetStream != 8 || got.Go != runtime.Version() || got.Version != comms.Release {
		t.Errorf("%s: %+v, %v", text, got, err)
	}
	if _, errs, code := px("version", "x"); code != exitUsage {
		t.Errorf("an argument: %d, %s", code, errs)
	}
}

package systemtest

import (
	"regexp"
	"strings"
	"testing"
)

func TestTailReadsSeveralRooms(t *testing.T) {
	router := useSharedCluster(t, "left", "right", "silent").router
	t.Parallel()
	sendMessages(t, router, "left", "one", "two")
	sendMessages(t, router, "right", "three")
	args := strings.Fields("tail --router " + router + " --room left --room silent --room right --room left")
	out, errs, code := px(append(args, "--no-follow")...)
	for _, want := range []string{`#left .*one`, `#left .*two`, `#right .*three`} {
		if n := len(regexp.MustCompile(want).FindAllString(out, -1)); n != 1 || code != 0 {
			t.Errorf("got status %d, %q and %q, want %s once", code, out, errs, want)
		}
	}
	if _, errs, code := px(append(args, "--since", "0")...); code != exitUsage {
		t.Errorf("with --since: got status %d and %q, want a usage error", code, errs)
	}
}

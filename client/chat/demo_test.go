package chat

import (
	"strings"
	"testing"
)

func TestDemoSuppliesItsOwnInstructions(t *testing.T) {
	demo := &Demo{AccessInstructions: "come in", MonitorInstructions: "watch", WebInstructions: "browse"}
	if got := accessInstructions(&Options{RunsCluster: true, Demo: demo}, "127.0.0.1:1", nil); got != demo.AccessInstructions {
		t.Errorf("/invite says %q", got)
	}
	closed := strings.Join(demo.welcomeLines(), ", ")
	demo.IsOpen = true
	if open := strings.Join(demo.welcomeLines(), ", "); closed != "browse, watch" || open != "come in, browse, watch" {
		t.Errorf("the welcome is %q, and %q if friends can come in", closed, open)
	}
}

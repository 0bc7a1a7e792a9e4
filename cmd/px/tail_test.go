package main

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

// onWrite is a writer that calls a function, and discards the text.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestTailReportsThatItsDeviceWasRemoved(t *testing.T) {
	for _, name := range []string{"HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"} {
		t.Setenv(name, t.TempDir())
	}
	router, dir := startCluster(t)
	t.Setenv("PX_ROUTER", router)
	mustRun(t, "user", "register", "ada")
	mustRun(t, "send", "--room", "general", "hello")
	app := newApp()
	app.Writer = onWrite(func() { mustRun(t, "user", "recover", "--data", dir, "--yes", "ada") })
	err := cmdline.Run(t.Context(), app, strings.Fields("px tail --user ada --since 0 general"))
	if want := "this device was removed from the account ada"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

package testlevel

import (
	"runtime"
	"testing"
)

// recorder is a test that records how it ended.
type recorder struct {
	testing.TB
	name, outcome string
}

func (r *recorder) Name() string          { return r.name }
func (r *recorder) Fatalf(string, ...any) { r.end("failed") }
func (r *recorder) Skipf(string, ...any)  { r.end("skipped") }

func (r *recorder) end(outcome string) {
	r.outcome = outcome
	runtime.Goexit()
}

func TestNameAndVariableDecideWhetherATestRuns(t *testing.T) {
	for _, c := range []struct {
		level   level
		enabled bool
		name    string
		want    string
	}{
		{long, true, "TestLongRestore", "ran"},
		{long, true, "TestLongWebSearch/phone", "ran"},
		{long, false, "TestLongRestore", "skipped"},
		{long, true, "TestRestore/TestLong", "failed"},
		{long, false, "TestRestore", "failed"},
		{long, true, "TestSoakRestore", "failed"},
		{system, true, "TestRestore", "ran"},
		{system, false, "TestRestore", "skipped"},
		{soak, true, "TestSoakRestore", "ran"},
		{soak, false, "TestSoakRestore", "skipped"},
		{soak, false, "TestLongRestore", "failed"},
	} {
		c.level.enabled = c.enabled
		test := &recorder{TB: t, name: c.name, outcome: "ran"}
		done := make(chan struct{})
		go func() {
			defer close(done)
			c.level.require(test)
		}()
		<-done
		if test.outcome != c.want {
			t.Errorf("%s with %s set to %v: %s, want %s", c.name, c.level.variable, c.enabled, test.outcome, c.want)
		}
	}
}

func TestSizeIsFullOnlyInSystemTests(t *testing.T) {
	defer func(was level) { system = was }(system)
	for enabled, want := range map[bool]string{false: "small", true: "full"} {
		system.enabled = enabled
		if got := Size(t, "small", "full"); got != want {
			t.Errorf("with PX_SYSTEM set to %v: got %s, want %s", enabled, got, want)
		}
	}
}

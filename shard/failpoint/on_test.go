//go:build failpoint && linux

package failpoint

import (
	"os"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	points, err := parsePoints("a=stop;b=delay:1ms;b=kill*3@/nowhere/at/all")
	if err != nil || len(points) != 2 || len(points["b"]) != 2 || points["b"][1].hitsLeft != 3 {
		t.Fatalf("%+v, %v", points, err)
	}
	for _, bad := range []string{"a", "a=fly", "=stop", "a=stop*0", "a=stop*x", "a=fail*2", "a=delay", "a=delay:5", "a=delay:5ms-1ms", "a=delay:-1ms", "a=delay:1ms*2", "a=delay:1ms-"} {
		if _, err := parsePoints(bad); err == nil {
			t.Errorf("%q was accepted, want an error", bad)
		}
	}
}

func TestPointFiresOnNthHitEachTimeItIsArmed(t *testing.T) {
	file := t.TempDir() + "/armed"
	p := &point{fireAt: 2, hitsLeft: 2, armedBy: file}
	if p.due() || p.hitsLeft != 2 {
		t.Error("hits were counted while the point was not armed")
	}
	for range 2 {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if p.due() || !p.due() || p.due() {
			t.Error("want the point to fire once, on the second hit")
		}
	}
}

func TestDelayAndFailApplyWhileArmed(t *testing.T) {
	file := t.TempDir() + "/armed"
	t.Setenv("PX_FAILPOINTS", "slow=delay:20ms-40ms@"+file+";slow=fail@"+file)
	took := func() time.Duration {
		start := time.Now()
		Hit("slow")
		return time.Since(start)
	}
	least := time.Hour
	for range 10 { // take the minimum, as the machine may stall
		least = min(least, took())
	}
	if least > 10*time.Millisecond {
		t.Errorf("%s without its file", least)
	}
	if Fails("slow") || Fails("elsewhere") {
		t.Error("Fails returned true while the point was not armed")
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if d := took(); d < 20*time.Millisecond || d > time.Second {
			t.Errorf("it took %s", d)
		}
		if !Fails("slow") || Fails("elsewhere") {
			t.Error("once armed, want only the point named slow to fail")
		}
	}
}

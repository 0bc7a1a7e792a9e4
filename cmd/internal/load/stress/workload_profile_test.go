package stress

import (
	"testing"
	"time"
)

// TestProfilesAreAsDocumented matters because results of a changed profile cannot be compared with earlier runs.
func TestProfilesAreAsDocumented(t *testing.T) {
	want := map[string]string{
		"fanout":   "1000 sessions in 1 of 1 rooms each; 4 of each speak, 8 messages unacknowledged each",
		"rooms":    "2400 sessions in 1 of 24 rooms each; 4 of each speak, 4 messages unacknowledged each",
		"small":    "120 sessions in 1 of 24 rooms each; all speak, 1 messages unacknowledged each",
		"latency":  "100 sessions in 1 of 1 rooms each; 4 of each speak, 200 messages a second in all",
		"idle":     "2000 sessions in 5 of 24 rooms each; nobody speaks",
		"churn":    "100 sessions in 5 of 24 rooms each; all speak, 1 messages unacknowledged each; they leave after 4 in each room and others come",
		"flood":    "500 sessions in 1 of 24 rooms each; all speak, each every 5s; then others flood the server",
		"ancestor": "2400 sessions in 5 of 24 rooms each; all speak, each every 10s; they come over 3m0s",
		"original": "2400 of the original's clients in 5 of 24 rooms each; all speak, each every 10s; they come over 2m0s",
	}
	for _, p := range Profiles() {
		if err := p.Check(); err != nil {
			t.Errorf("%s: %v", p.Name, err)
		}
		if p.Describe() != want[p.Name] || p.Size != 21 {
			t.Errorf("%s: got %q of %d bytes, want %q", p.Name, p.Describe(), p.Size, want[p.Name])
		}
		delete(want, p.Name)
	}
	if len(want) > 0 {
		t.Errorf("not there: %v", want)
	}
	if _, err := Named("nosuch"); err == nil {
		t.Error("a profile that does not exist was found")
	}
}

func TestInvalidProfileIsRejected(t *testing.T) {
	tests := map[string]func(*Profile){
		"no rooms":              func(p *Profile) { p.Rooms = 0 },
		"no sessions":           func(p *Profile) { p.Sessions = 0 },
		"more joins than rooms": func(p *Profile) { p.Joins = 2 },
		"too small a message":   func(p *Profile) { p.Size = headSize - 1 },
		"too large a message":   func(p *Profile) { p.Size = maxSize + 1 },
		"both loops":            func(p *Profile) { p.Rate = 1 },
		"two open loops":        func(p *Profile) { p.Window, p.Rate, p.Every = 0, 1, time.Second },
		"cannot be negative":    func(p *Profile) { p.Window = -1 },
		"no time":               func(p *Profile) { p.Duration = 0 },
		"a ramp too long":       func(p *Profile) { p.Ramp = time.Hour },
		"a ramp with a rate":    func(p *Profile) { p.Window, p.Rate, p.Ramp = 0, 1, time.Second },
		"churn with a window":   func(p *Profile) { p.Talk = 1 },
		"original's churn":      func(p *Profile) { p.Talk, p.Window, p.Original = 1, 1, true },
	}
	for name, change := range tests {
		p, err := Named("fanout")
		if err != nil {
			t.Fatal(err)
		}
		change(&p)
		if err := p.Check(); err == nil {
			t.Errorf("%s: accepted", name)
		}
		if _, err := Run(t.Context(), nil, p, Options{}); err == nil {
			t.Errorf("%s: run", name)
		}
	}
}

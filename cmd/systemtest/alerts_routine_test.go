package systemtest

import (
	"encoding/json"
	"os"
	"testing"
	"time"
)

// These variables are read before TestMain unsets them.
var (
	calmFor  = os.Getenv("PX_CALM")         // duration of the long routine, such as 1h
	calmFile = os.Getenv("PX_CALM_SCRAPES") // file for its scrapes, which are replayed if PX_CALM is unset
)

// checkCalm fails the test if an alert fires at any scrape of a routine.
func checkCalm(t *testing.T, scrapes recording) {
	t.Helper()
	r := replayOf(scrapes)
	r.every, r.questions = scrapeEvery, firing()
	r.moreRules = wantShards(t, routineShards)
	if err := r.run(t); err != nil {
		t.Error(err)
	}
}

// TestRoutineFillsDashboardWithoutAlerts runs one round without pauses. The replay has a scrape right after each
// step, then a minute of the settled cluster, and finally the end state for as long as any alert can be pending.
func TestRoutineFillsDashboardWithoutAlerts(t *testing.T) {
	needsPromtool(t)
	t.Parallel()
	r := startRoutine(t)
	scrapes := recording{r.settled()}
	say(t, r.routers["r1"].addr("client"), "general", "hello") // makes counters grow between two scrapes
	scrapes = append(scrapes, r.settled())
	for _, step := range r.round() {
		step()
		scrapes = append(scrapes, r.scrape())
		scrapes = append(scrapes, held(time.Minute, r.settled())...)
	}
	checkDashboard(t, scrapes)
	checkCalm(t, append(scrapes, held(longestWait, r.settled())...))
}

// TestNoAlertInALongRoutine scrapes in real time, and replays every scrape unchanged.
func TestNoAlertInALongRoutine(t *testing.T) {
	if calmFor == "" && calmFile == "" {
		t.Skip("takes long: set PX_CALM=1h")
	}
	needsPromtool(t)
	var scrapes recording
	if calmFor == "" {
		text, err := os.ReadFile(calmFile)
		if err == nil {
			err = json.Unmarshal(text, &scrapes)
		}
		if err != nil {
			t.Fatal(err)
		}
	} else {
		d, err := time.ParseDuration(calmFor)
		if err != nil || d < time.Minute {
			t.Fatalf("PX_CALM is %q, want a minute or more, such as 1h", calmFor)
		}
		scrapes = startRoutine(t).record(d)
		keepScrapes(t, scrapes)
	}
	t.Logf("%d scrapes, one each %s", len(scrapes), scrapeEvery)
	checkCalm(t, scrapes)
	checkDashboard(t, scrapes)
}

// keepScrapes saves the scrapes to calmFile, if set, so that changed rules can be tried without another long run.
func keepScrapes(t *testing.T, scrapes recording) {
	t.Helper()
	if calmFile == "" {
		return
	}
	text, err := json.Marshal(scrapes)
	if err == nil {
		err = os.WriteFile(calmFile, text, 0o600)
	}
	if err != nil {
		t.Error(err)
	}
}

package systemtest

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// These variables are read before TestMain unsets them.
var (
	routineDuration    = os.Getenv("PX_CALM")         // duration of the long routine, such as 1h
	routineScrapesFile = os.Getenv("PX_CALM_SCRAPES") // file for its scrapes, which are replayed if PX_CALM is unset
)

// checkNoAlerts fails the test if an alert fires at any scrape of a routine.
func checkNoAlerts(t *testing.T, scrapes recording) {
	t.Helper()
	r := replayOf(scrapes)
	r.every, r.queries = scrapeEvery, firing()
	r.moreRules = shardCountRule(t, routineShards)
	if err := r.run(t); err != nil {
		t.Error(err)
	}
}

// TestLongRoutineFillsDashboardWithoutAlerts runs one round without pauses. The replay has a scrape right after each
// step, then a minute of the settled cluster, and finally the end state for as long as any alert can be pending.
func TestLongRoutineFillsDashboardWithoutAlerts(t *testing.T) {
	testlevel.Long(t)
	requirePromtool(t)
	t.Parallel()
	r := startRoutine(t)
	scrapes := recording{r.settled()}
	sendMessages(t, r.routers["r1"].addr("client"), "general", "hello") // makes counters grow between two scrapes
	scrapes = append(scrapes, r.settled())
	for _, step := range r.round() {
		step()
		scrapes = append(scrapes, r.scrape())
		scrapes = append(scrapes, repeatScrape(time.Minute, r.settled())...)
	}
	checkDashboard(t, scrapes)
	checkNoAlerts(t, append(scrapes, repeatScrape(longestWait, r.settled())...))
}

// TestNoAlertInALongRoutine scrapes in real time, and replays every scrape unchanged.
func TestNoAlertInALongRoutine(t *testing.T) {
	if routineDuration == "" && routineScrapesFile == "" {
		t.Skip("long test: set PX_CALM=1h")
	}
	requirePromtool(t)
	var scrapes recording
	if routineDuration == "" {
		text, err := os.ReadFile(routineScrapesFile)
		if err == nil {
			err = json.Unmarshal(text, &scrapes)
		}
		if err != nil {
			t.Fatal(err)
		}
	} else {
		d, err := time.ParseDuration(routineDuration)
		if err != nil || d < time.Minute {
			t.Fatalf("PX_CALM is %q, want a minute or more, such as 1h", routineDuration)
		}
		scrapes = startRoutine(t).record(d)
		saveScrapes(t, scrapes)
	}
	t.Logf("%d scrapes, one each %s", len(scrapes), scrapeEvery)
	checkNoAlerts(t, scrapes)
	checkDashboard(t, scrapes)
}

// saveScrapes saves the scrapes to routineScrapesFile, if set, so that changed rules can be tried without another long run.
func saveScrapes(t *testing.T, scrapes recording) {
	t.Helper()
	if routineScrapesFile == "" {
		return
	}
	text, err := json.Marshal(scrapes)
	if err == nil {
		err = os.WriteFile(routineScrapesFile, text, 0o600)
	}
	if err != nil {
		t.Error(err)
	}
}

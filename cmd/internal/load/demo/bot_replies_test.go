package demo

import (
	"testing"
	"time"
)

func TestOutcomeText(t *testing.T) {
	now := clusterState{Running: []string{"s1", "s3", "s4"}, Frozen: []string{"s5"}, Here: "s4"}
	well := checkResult{Messages: 12408}
	bad := checkResult{Messages: 1234567, Lost: 3, Doubled: 1, OutOfOrder: 1200, Breaches: 9, First: "#go: 7 is gone"}
	for want, o := range map[string]outcome{
		"ada killed s2. 54 rooms moved; this one paused for 41 ms and is on s4 now. 0 of 12,408 messages lost.": {
			command: command{"ada", kill, "s2"}, Moved: 54, HereMoved: true, Pause: 40100 * time.Microsecond, Figures: well,
		},
		"ada froze s5. 1 room moved; this one paused for 1.5 s and is on s4 now. 0 of 999 messages lost.": {
			command: command{"ada", freeze, "s5"}, Moved: 1, HereMoved: true, Pause: 1401 * time.Millisecond, Figures: checkResult{Messages: 999},
		},
		"ada froze s5. Its rooms had to wait until it thawed. 0 of 12,408 messages lost.": {command: command{"ada", freeze, "s5"}, Figures: well},
		"ada drained s2. 20 rooms moved; this one stays on s4. 0 of 12,408 messages lost.": {
			command: command{"ada", drain, "s2"}, Moved: 20, Pause: time.Millisecond, Figures: well,
		},
		"s3 has thawed. 20 rooms moved; this one stays on s4. 0 of 12,408 messages lost.": {command: command{"", thaw, "s3"}, Moved: 20, Figures: well},
		"s2 exited unexpectedly. 20 rooms moved; this one is on s4 now. 0 of 12,408 messages lost.": {
			command: command{"", ended, "s2"}, Moved: 20, HereMoved: true, Figures: well,
		},
		"Running: s1, s3 and s4. Frozen: s5. This room is on s4. 0 of 12,408 messages lost.": {command: command{"ada", status, ""}, Figures: well},
		"🔴 ada added s3. No room moved. *3 of 1,234,567 messages lost, 1 duplicated, 1,200 out of order.* px violated a delivery guarantee. The first violation was in #go: 7 is gone.": {
			command: command{"ada", add, "s3"}, Figures: bad,
		},
		"🔴 *0 of 5 messages lost.* px violated a delivery guarantee. The first violation was in #go: epoch 3 is s1's and s2's.": {
			command: command{Verb: check}, Figures: checkResult{Messages: 5, Breaches: 1, First: "#go: epoch 3 is s1's and s2's"},
		},
		"🔴 *kill s2: rooms are still moving.*": {command: command{"ada", kill, "s2"}, Figures: well, Trouble: "rooms are still moving"},
	} {
		if o.Shards = now; o.text() != want {
			t.Errorf("got  %s\nwant %s", o.text(), want)
		}
	}
}

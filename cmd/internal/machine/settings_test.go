package machine

import (
	"strings"
	"testing"
)

func TestJoiningMachineMustAgreeOrInherit(t *testing.T) {
	agreed := map[string]Settings{"m1": {"retention": "30d"}, "m2": {"retention": "30d"}, "old": nil}
	split := map[string]Settings{"m1": {"retention": "30d"}, "m2": {"retention": "off"}, "m3": {"retention": "off"}}
	for _, test := range []struct {
		joining Settings
		cluster map[string]Settings
		want    string // part of the error; empty: none
	}{
		{Settings{}, agreed, ""},
		{Settings{"retention": "30d"}, agreed, ""},
		{Settings{"of-a-newer-release": "on"}, agreed, ""},
		{Settings{"retention": "off"}, agreed, "--retention differs (off here; 30d on m1, m2)"},
		{Settings{}, split, ""},
		{Settings{"retention": "off"}, split, ""},
		{Settings{"retention": "1d"}, split, "--retention differs (1d here;"},
	} {
		err := CheckSettings(test.joining, test.cluster)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v joining %v: got error %v, want %q", test.joining, test.cluster, err, test.want)
		}
	}
}

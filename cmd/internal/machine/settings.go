package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Settings holds values of the flags on which all machines must agree, by flag name. A missing flag is unknown or does
// not apply, and conflicts with no value.
type Settings map[string]string

// Disagreement is a flag whose value differs between machines.
type Disagreement struct {
	Flag   string
	Values string // for operators, such as "30d on m1; off on m2, m3"
}

// Disagreements compares the settings of machines, which are keyed by machine name. The result is sorted by flag.
func Disagreements(byMachine map[string]Settings) (found []Disagreement) {
	all := Settings{}
	for _, settings := range byMachine {
		maps.Copy(all, settings)
	}
	for _, flag := range slices.Sorted(maps.Keys(all)) {
		if values := machinesByValue(byMachine, flag); len(values) > 1 {
			found = append(found, Disagreement{Flag: flag, Values: describeValues(values)})
		}
	}
	return found
}

// CheckSettings returns an error if a machine that was given the settings in joining would not agree with the cluster.
// The machine inherits all other settings, which requires the cluster to have a single value for them.
func CheckSettings(joining Settings, byMachine map[string]Settings) error {
	var problems []string
	for _, flag := range slices.Sorted(maps.Keys(joining)) {
		values := machinesByValue(byMachine, flag)
		if len(values) > 0 && values[joining[flag]] == nil {
			problems = append(problems, fmt.Sprintf("--%s differs (%s here; %s)", flag, joining[flag], describeValues(values)))
		}
	}
	for _, d := range Disagreements(byMachine) {
		if _, given := joining[d.Flag]; !given {
			problems = append(problems, fmt.Sprintf("--%s cannot be inherited (%s)", d.Flag, d.Values))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("cannot join, because all machines must have the same settings: %s. "+
		"Set these flags on this machine as in the cluster; see px help clustering", strings.Join(problems, ", "))
}

// machinesByValue returns the sorted names of the machines that have each value of a flag.
func machinesByValue(byMachine map[string]Settings, flag string) map[string][]string {
	values := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(byMachine)) {
		if value, known := byMachine[name][flag]; known {
			values[value] = append(values[value], name)
		}
	}
	return values
}

func describeValues(values map[string][]string) string {
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, value+" on "+strings.Join(values[value], ", "))
	}
	return strings.Join(parts, "; ")
}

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

// CheckSettings returns an error if a machine that was given the settings in joining would not agree with the cluster.
func CheckSettings(joining Settings, byMachine map[string]Settings) error {
	var problems []string
	for _, flag := range slices.Sorted(maps.Keys(joining)) {
		values := machinesByValue(byMachine, flag)
		if len(values) > 0 && values[joining[flag]] == nil {
			problems = append(problems, fmt.Sprintf("--%s differs (%s here; %s)", flag, joining[flag], describeValues(values)))
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("cannot join, because all machines must have the same settings: %s. "+
		"Set these flags as in the cluster, or store the values with px config set; see px help clustering", strings.Join(problems, ", "))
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

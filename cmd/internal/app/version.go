package app

import (
	"runtime/debug"

	"positivity-exchange/comms"
)

// Revision returns the commit from which this program was built, or "" if it is unknown, and whether the checkout had
// uncommitted changes.
func Revision() (commit string, modified bool) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", false
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			commit = s.Value
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	return commit, modified
}

// nodeVersion returns the version that a node reports to px top and the metrics. It includes the commit, so that an
// operator can follow a rolling upgrade between two builds of one release.
func nodeVersion() string {
	if commit, _ := Revision(); commit != "" {
		return comms.Release + "+" + commit[:min(12, len(commit))]
	}
	return comms.Release
}

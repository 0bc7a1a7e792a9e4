package machine

import (
	"fmt"
	"maps"
	"slices"
)

// LoadSurvivors returns the machine names of data directories, and their merged roster. It returns an error unless they
// belong to different current stores of the first directory's cluster.
func LoadSurvivors(dirs []string) (names map[string]string, roster Roster, err error) {
	names = map[string]string{}
	for i, dir := range dirs {
		state, err := Load(dir)
		switch {
		case err != nil:
			return nil, roster, err
		case state == nil:
			return nil, roster, fmt.Errorf("%s has no readable %s: pass a copy of a machine's whole data directory, "+
				"with the same owner as this machine's", dir, FileName)
		case i == 0:
			roster = state.Roster
		case state.Roster.ID != roster.ID:
			return nil, roster, fmt.Errorf("%s belongs to another cluster than %s: omit it", dir, dirs[0])
		case slices.Contains(slices.Collect(maps.Values(names)), state.Name):
			return nil, roster, fmt.Errorf("%s is a second directory of machine %s: pass each machine once", dir, state.Name)
		}
		if state.SQLite || !state.Roster.Replicated || state.Self().NoStore {
			return nil, roster, fmt.Errorf("%s has no replicas of the rooms: use another machine", dir)
		}
		names[dir], roster = state.Name, roster.Merge(state.Roster)
	}
	for _, dir := range dirs { // A machine that was down at its removal is unaware of it.
		if m, _ := roster.Find(names[dir]); m.Stage == Removed {
			return nil, roster, fmt.Errorf("%s belongs to machine %s, which was removed from the cluster: use another machine", dir, m.Name)
		}
	}
	return names, roster, nil
}

package profile

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"positivity-exchange/comms"
)

// unnamedCluster is the ID used for clusters whose routers are too old to report one. It may stand for several
// different clusters.
const unnamedCluster = "unnamed"

// clusterKey is the prefix of cluster keys in serversFile.Places. No address starts with it.
const clusterKey = "cluster "

// serversFile is the content of servers.json, which maps known routers and clusters to places. A place is the server
// part of a profile's name, user@place.
type serversFile struct {
	Version int               `json:"version"`
	Places  map[string]string `json:"places"` // keyed by router address, or by clusterKey plus the cluster ID
}

func serversPath() string { return filepath.Join(stateHome(), "servers.json") }

// readServers reads servers.json. A missing file yields an empty mapping.
func readServers() (serversFile, error) {
	var s serversFile
	err := readJSON(serversPath(), &s, func() int { return s.Version })
	return s, err
}

// clusterOf returns the ID of the cluster that a place (the server part of a profile's name) belongs to, or "" if
// unknown.
func (s serversFile) clusterOf(place string) string {
	if _, cluster, ok := strings.Cut(place, " "); ok {
		return cluster // The name has the form "ADDRESS CLUSTER", as built by Place. Addresses contain no spaces.
	}
	for key, p := range s.Places {
		if cluster, ok := strings.CutPrefix(key, clusterKey); ok && p == place {
			return cluster
		}
	}
	return ""
}

// LastPlace returns the place (the server part of a profile's name, user@place) that was last used with these routers.
// The client displays that profile until a router responds and identifies its cluster.
func LastPlace(routers []string) string {
	s, _ := readServers() // An unreadable file is treated as having no known routers.
	for _, r := range routers {
		if place, ok := s.Places[normalizeAddr(r)]; ok {
			return place
		}
	}
	return newPlace(routers)
}

// Place returns the place for a user's profile, given the cluster ID that a router reported. A place is the server part
// of a profile's name, user@place.
//
// All routers of a cluster share one place, so that drafts are available through any of them. Two clusters never share
// a place, even if one has taken over the other's addresses, because a message written for one must not be sent to the
// other. A place with no recorded cluster, as in files from early versions of px, is assigned to the first cluster that
// responds at its addresses.
func Place(user string, routers []string, cluster string) string {
	s, _ := readServers()
	free := func(place string) bool { // reports whether no other cluster uses the profile
		owner, _ := peekProfile(user, place)
		owner = cmp.Or(owner, s.clusterOf(place))
		return owner == "" || owner == cmp.Or(cluster, unnamedCluster)
	}
	for _, r := range routers {
		if place, ok := s.Places[normalizeAddr(r)]; ok && free(place) {
			return place
		}
	}
	place := newPlace(routers)
	_, visited := peekProfile(user, place)
	if known, ok := s.Places[clusterKey+cluster]; ok && free(known) && !(free(place) && visited) {
		return known
	}
	if free(place) {
		return place
	}
	return place + " " + cmp.Or(cluster, unnamedCluster)
}

// SetPlace records that the routers and their cluster use the profiles named user@place. It does nothing if those
// profiles belong to another cluster.
func SetPlace(place string, routers []string, cluster string) error {
	s, err := readServers()
	if err != nil {
		return fmt.Errorf("%w (the file was not changed; until you repair or delete it, your drafts may be missing when you connect to a different router)", err)
	}
	if owner := s.clusterOf(place); owner != "" && owner != cmp.Or(cluster, unnamedCluster) {
		return nil
	}
	before := maps.Clone(s.Places)
	if s.Places == nil {
		s.Places = map[string]string{}
	}
	for _, r := range routers {
		if r != "" {
			s.Places[normalizeAddr(r)] = place
		}
	}
	if cluster != "" {
		s.Places[clusterKey+cluster] = place
	}
	if maps.Equal(before, s.Places) {
		return nil
	}
	if err := makeDir(filepath.Dir(serversPath())); err != nil {
		return fmt.Errorf("profile: %w", err)
	}
	s.Version = version
	return writeJSON(serversPath(), s)
}

// newPlace returns the server part of the profile name for routers that have not been seen before.
func newPlace(routers []string) string { return normalizeAddr(strings.Join(routers, ",")) }

// normalizeAddr normalizes an address or a list of them. It replaces localhost with 127.0.0.1, which px up uses.
func normalizeAddr(router string) string {
	return strings.ReplaceAll(strings.ReplaceAll(router, " ", ""), "localhost", "127.0.0.1")
}

// peekProfile reads the profile user@place without locking it. It returns the profile's cluster ID ("" if unknown),
// and whether a room has ever been opened.
func peekProfile(user, place string) (cluster string, visited bool) {
	f, err := readProfile(user, place)
	if err != nil {
		return "", true // Make the caller open the unreadable profile, so that Load reports the error.
	}
	return f.Cluster, f.Active != ""
}

func readProfile(user, place string) (f stateFile, err error) {
	dir := filepath.Join(stateHome(), fileName(user+"@"+place))
	err = readJSON(filepath.Join(dir, "client.json"), &f, func() int { return f.Version })
	return f, err
}

// ReadMarks returns the read positions that a user's client has saved on this device, even while that client is running.
// It returns none if the profile is missing or unreadable.
func ReadMarks(user string, routers []string, cluster string) comms.Marks {
	f, err := readProfile(user, Place(user, routers, cluster))
	if err != nil || f.Cluster != cluster {
		return nil
	}
	return f.Marks()
}

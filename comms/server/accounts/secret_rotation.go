package accounts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// clusterKey is the key of the record that describes the last secret rotation. Its value holds the cluster name, the
// rotation step and the secrets' fingerprints, separated by spaces. The key cannot collide with a username.
const clusterKey = "@cluster"

// Cluster returns the cluster name that was pinned at the first secret rotation. The argument is the node's
// comms.Keys.Secrets.
//
// It returns "" if the secret was never rotated, in which case the name is comms.Keys.Cluster. It also returns "" if
// the node has none of the recorded secrets: a backup restored with a different secret is a different cluster.
func (d *Directory) Cluster(secrets string) string {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.clusterLocked(secrets)
}

// clusterLocked is Cluster for a caller that holds d.mu.
func (d *Directory) clusterLocked(secrets string) string {
	words := strings.Fields(d.lastRotation) // cluster name, step, then fingerprints
	if len(words) < 3 || !slices.ContainsFunc(strings.Fields(secrets), func(mark string) bool { return slices.Contains(words[2:], mark) }) {
		return ""
	}
	return words[0]
}

// HasMissedSecret reports whether a node has missed a secret rotation, and so rejects the secret that the cluster now
// signs with. The argument is the node's comms.Keys.Secrets.
func (d *Directory) HasMissedSecret(secrets string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	words := strings.Fields(d.lastRotation) // cluster name, rotation step, then fingerprints, with the signing secret's first
	return len(words) > 2 && !slices.Contains(strings.Fields(secrets), words[2])
}

// rotateSecret returns the record to store for a step of secret rotation, or the zero value if nothing changes.
func (d *Directory) rotateSecret(c comms.ChangeName, _ time.Time) (fact comms.Fact, err error) {
	_, secrets, _ := strings.Cut(c.Value, " ")
	value := cmp.Or(d.clusterLocked(secrets), c.Code) + " " + c.Value
	if value != d.lastRotation {
		fact = comms.Fact{Key: clusterKey, Value: value}
	}
	return fact, nil
}

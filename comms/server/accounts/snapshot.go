package accounts

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"

	"positivity-exchange/comms"
)

// snapshotHeader is the format of a snapshot's first line: the storage identity, the position of the last applied
// record, and the snapshotHash. Change the first word whenever the snapshot format changes.
const snapshotHeader = "px-names-1 %q %d %d %x\n"

// datedSnapshot precedes the header if a line has a snapshotDate.
const datedSnapshot = "dated-"

// Save returns a snapshot of the directory, with one line per entry. The snapshot includes storageID, so that Load
// can reject one made from other storage. It can be much smaller than the accounts room, which has a record for every
// change.
func (d *Directory) Save(storageID string) []byte {
	d.mu.RLock()
	defer d.mu.RUnlock()
	var entries bytes.Buffer
	for _, e := range d.byFoldedName {
		entries.WriteString(e.blockCountdown.snapshotDate() + e.Name + " " + e.encode() + "\n")
	}
	for code, i := range d.invitations {
		entries.WriteString(invitationPrefix + code + " " + i.String() + "\n")
	}
	if policy := d.policy.Load(); policy != nil {
		entries.WriteString(policy.countdown.snapshotDate() + policyKey + " " + policy.String() + "\n")
	}
	if d.server != nil {
		entries.WriteString(serverKey + " " + d.server.String() + "\n")
	}
	if d.setup != nil {
		entries.WriteString(setupKey + " " + d.setup.fact().Value + "\n")
	}
	if d.sshHostKey != "" {
		entries.WriteString(hostKey + " " + d.sshHostKey + "\n")
	}
	if d.pushKey.stored != "" {
		entries.WriteString(pushKeyName + " " + d.pushKey.stored + "\n")
	}
	if d.lastRotation != "" {
		entries.WriteString(clusterKey + " " + d.lastRotation + "\n")
	}
	for _, pin := range d.pins {
		fact := pinFact(pin)
		entries.WriteString(fact.Key + " " + fact.Value + "\n")
	}
	header := fmt.Sprintf(snapshotHeader, storageID, d.applied.Seq, d.applied.Epoch, snapshotHash(d.applied, entries.String()))
	if bytes.ContainsRune(entries.Bytes(), '\t') {
		header = datedSnapshot + header
	}
	return append([]byte(header), entries.Bytes()...)
}

// Load restores a snapshot made by Save. It returns false and changes nothing if the snapshot is corrupt or from
// other storage, or if the directory has already applied records.
func (d *Directory) Load(saved []byte, storageID string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	header, entries, _ := strings.Cut(strings.TrimPrefix(string(saved), datedSnapshot), "\n")
	var of string
	var hash []byte
	upTo := d.applied
	if _, err := fmt.Sscanf(header+"\n", snapshotHeader, &of, &upTo.Seq, &upTo.Epoch, &hash); err != nil || of != storageID || d.applied.Seq != 0 {
		return false
	}
	legacy := sha256.Sum256([]byte(entries)) // Earlier releases did not hash the position.
	if !bytes.Equal(hash, snapshotHash(upTo, entries)) && !bytes.Equal(hash, legacy[:]) {
		return false
	}
	d.byFoldedName = make(map[string]Entry, strings.Count(entries, "\n"))
	for line := range strings.Lines(entries) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		setAt, name := cutSnapshotDate(name)
		d.applyFact(comms.Fact{Key: name, Value: value}, setAt)
	}
	d.applied = upTo
	return true
}

// snapshotHash includes the position, because a damaged position would make a node skip changes, such as revocations.
func snapshotHash(upTo comms.Position, entries string) []byte {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d\n%s", upTo.Seq, upTo.Epoch, entries))
	return sum[:]
}

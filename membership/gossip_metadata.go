package membership

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Version is the version of the protocol between nodes.
const Version = 1

// meta is a node's gossip metadata.
type meta struct {
	Member
	version   int    // the node's protocol version
	constants uint64 // hash of the node's partition placement constants
	logID     string // ID of the node's storage
}

const metaFields = 9

// encode returns "version|constants|role|state|cut|name|boot|client|log". No field can contain the separator, and the
// total stays below memberlist's limit of 512 bytes.
//
// Three flags are encoded so that older versions ignore them. The cut field (storage is unreachable) does not apply to
// routers, so a router that relays clients sets it to "public". A leading zero in the version means that the node has
// an Options.StoreCheck, and one in the constants means Member.MachineTLS.
func (m meta) encode() []byte {
	cut := strconv.FormatBool(m.Cut)
	if m.Public {
		cut = "public"
	}
	version := strconv.Itoa(m.version)
	if m.checksStore {
		version = "0" + version
	}
	constants := strconv.FormatUint(m.constants, 16)
	if m.MachineTLS {
		constants = "0" + constants
	}
	return []byte(strings.Join([]string{
		version, constants, string(m.Role), string(m.State),
		cut, m.Name, m.Boot, m.Client, m.logID,
	}, "|"))
}

func parseMeta(b []byte) (meta, error) {
	parts := strings.Split(string(b), "|")
	if len(parts) != metaFields {
		return meta{}, errors.New("cannot parse gossip metadata: the sender is another program or another version of px; run the same version of px on all nodes")
	}
	version, err := strconv.Atoi(parts[0])
	if err != nil {
		return meta{}, fmt.Errorf("invalid protocol version in gossip metadata: %w", err)
	}
	constants, err := strconv.ParseUint(parts[1], 16, 64)
	if err != nil {
		return meta{}, fmt.Errorf("invalid room placement checksum in gossip metadata: %w", err)
	}
	m := meta{version: version, constants: constants, logID: parts[8], Member: Member{
		Role: Role(parts[2]), State: State(parts[3]), Cut: parts[4] == "true", Public: parts[4] == "public",
		Name: parts[5], Boot: parts[6], Client: parts[7], checksStore: strings.HasPrefix(parts[0], "0"),
		MachineTLS: len(parts[1]) > 1 && parts[1][0] == '0',
	}}
	if err := CheckName(m.Name); err != nil {
		return meta{}, fmt.Errorf("invalid node name %q: %w", m.Name, err)
	}
	if len(m.Client) > MaxAddr {
		return meta{}, fmt.Errorf("invalid gossip metadata: the client address is %d bytes long, but the limit is %d", len(m.Client), MaxAddr)
	}
	return m, nil
}

// CheckName returns an error if name is not a valid node name.
func CheckName(name string) error {
	if len(name) == 0 || len(name) > MaxName || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return fmt.Errorf("use 1 to %d characters: a-z, 0-9 and '-'", MaxName)
	}
	return nil
}

var errOtherStorage = errors.New("all nodes must share the same storage")

// checkCompatible returns an error if two nodes cannot be in the same cluster.
func (m meta) checkCompatible(other meta) error {
	switch {
	case m.version != other.version:
		return fmt.Errorf("node %s uses protocol version %d, but %s uses %d: run the same version on both", other.Name, other.version, m.Name, m.version)
	case m.constants != other.constants:
		return fmt.Errorf("node %s has room placement checksum %x, but %s has %x: the two nodes would assign rooms to different shards; run the same build of px on both", other.Name, other.constants, m.Name, m.constants)
	case m.logID != "" && other.logID != "" && m.logID != other.logID:
		return fmt.Errorf("node %s uses storage %s, but %s uses %s: %w. Give them the same --data on one host, or the same --store nats://HOST on several hosts; px up --peers replicates the rooms without NATS servers of your own. If this node uses a copy of the storage and should form a separate cluster, start it without --join", other.Name, other.logID, m.Name, m.logID, errOtherStorage)
	}
	return nil
}

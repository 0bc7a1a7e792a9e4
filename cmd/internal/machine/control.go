package machine

import (
	"time"

	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/membership"
)

// Endpoint is a request that the control port serves. It is sent as an HTTP POST to this path, with JSON in both
// directions. Machines of different versions talk to each other, so fields may only be added.
type Endpoint[Request, Reply any] string

// The endpoints of the control port. Enroll and GetSetup require a join token, and the others the cluster secret.
const (
	// Enroll checks that a machine could join, and returns what it needs for that. It changes nothing.
	Enroll Endpoint[JoinRequest, Enrollment] = "/v1/enroll"
	// GetSetup returns the configuration that px setup copies to a new machine. It ignores the request's Member.
	GetSetup Endpoint[JoinRequest, Setup] = "/v1/setup"
	// Admit adds a machine to the roster. It is idempotent.
	Admit Endpoint[JoinRequest, Roster] = "/v1/admit"
	// Sync exchanges reports between two machines.
	Sync Endpoint[SyncRequest, Report] = "/v1/sync"
	// SyncBrief is Sync, under the path to which 0.13.0 sends brief reports during a rolling upgrade.
	SyncBrief Endpoint[SyncRequest, Report] = "/v1/sync-brief"
	// GetCounts returns the counts of the machine's replicas, or none unless the machine has the given name.
	GetCounts Endpoint[string, Counts] = "/v1/counts"
	// Survey exchanges descriptions; the caller's may be empty. A machine without a cluster serves only this and Identify.
	Survey Endpoint[Peer, Peer] = "/v1/survey"
	// HasFile reports whether the machine's data directory has an entry with the given name.
	HasFile Endpoint[string, bool] = "/v1/has-file"
	// Identify returns the name of the machine.
	Identify Endpoint[struct{}, string] = "/v1/identify"
	// HasCaughtUp reports whether the machine's replicas have been current since it started.
	HasCaughtUp Endpoint[struct{}, bool] = "/v1/caught-up"
	// List describes all machines.
	List Endpoint[ListRequest, Overview] = "/v1/list"
	// Remove removes a machine, or begins to move its replicas away. It is idempotent.
	Remove Endpoint[RemoveRequest, struct{}] = "/v1/remove"
	// SetReplicas begins to change the number of replicas of all streams. It is idempotent.
	SetReplicas Endpoint[ReplicasRequest, struct{}] = "/v1/replicas"
	// SetSecret replaces the machine's secret file with the next step of a rotation.
	SetSecret Endpoint[membership.Secret, struct{}] = "/v1/secret"
	// GetACME returns a file of the machine's web gateway, given its path below ACMEDir. The reply is empty if the file is
	// missing.
	GetACME Endpoint[string, ACMEFile] = "/v1/acme"
)

// ACMEDir is the subdirectory of a data directory with the web gateway's certificates.
const ACMEDir = "acme"

// ACMEFailingSuffix follows a host name in a file that a gateway keeps rewriting while it cannot obtain the certificate.
// The nodes report it as a fault.
const ACMEFailingSuffix = "+failing"

// ACMEFile is the reply to GetACME.
type ACMEFile struct {
	Content []byte        `json:"content,omitempty"`
	Age     time.Duration `json:"age,omitempty"` // since the last change, by the clock of the machine that has the file
}

// JoinRequest describes a new machine.
type JoinRequest struct {
	Member   Member   `json:"machine"` // for Enroll, an empty address means the one from which the request came
	Replaces string   `json:"replaces,omitempty"`
	Settings Settings `json:"settings,omitempty"` // for Enroll: those that the machine will not inherit

	DiskFree uint64 `json:"disk_free,omitempty"` // 0 if unknown
}

// Enrollment is the reply to Enroll.
type Enrollment struct {
	Addr     Addr              `json:"address"` // of the new machine
	Cluster  string            `json:"cluster"`
	Secret   membership.Secret `json:"secret"`
	Roster   Roster            `json:"roster"`
	Settings Settings          `json:"settings"` // for the machine to inherit
}

// Setup is the reply to GetSetup.
type Setup struct {
	Variables    map[string]string `json:"variables"`               // lines of the configuration file
	ClientSecret string            `json:"client_secret,omitempty"` // for single sign-on
	S3Secret     string            `json:"s3_secret,omitempty"`
}

// Report is what machines regularly tell each other.
type Report struct {
	Name     string   `json:"name"`
	Roster   Roster   `json:"roster"`
	Pin      string   `json:"pin"`                // see Keys.Pin
	Routes   []string `json:"routes,omitempty"`   // the other stores to which this machine's store is connected
	Progress string   `json:"progress,omitempty"` // state of the migration from SQLite; only from the first machine
	Nodes    []string `json:"nodes,omitempty"`    // names of the machine's nodes that serve clients
	Settings Settings `json:"settings,omitempty"`

	Generations Generations `json:"generations,omitempty"`

	// HasNodes means that the machine's nodes are running, so a removal waits for their handover before it moves replicas.
	HasNodes bool `json:"has_nodes,omitempty"`

	// See brief_reports.go for these fields.
	Digest  uint64 `json:"digest,omitempty"` // of the sender's bulk
	Holds   uint64 `json:"holds,omitempty"`  // the digest of the receiver's bulk that the sender has
	IsBrief bool   `json:"brief,omitempty"`  // the bulk is omitted, except for the roster's ID

	Time  int64          `json:"time,omitempty"` // by the machine's clock, in Unix milliseconds
	Clock clocks.Finding `json:"clock,omitzero"` // about that clock

	Integrity Integrity         `json:"integrity,omitzero"` // empty from releases that do not check their replicas
	Failing   map[string]string `json:"failing,omitempty"`  // the errors of the background steps that keep failing, by step
	Unheard   []string          `json:"unheard,omitempty"`  // the running machines that its gossip does not reach

	// Dependable means that the machine's store is intact, can vote and has a fast disk, and that the machine will
	// disconnect one that reports StateIsolated.
	Dependable bool `json:"dependable,omitempty"`
	// HasCPU is the result of Health.HasCPU.
	HasCPU bool `json:"has_cpu,omitempty"`
	// CPUUse is the number of cores that the process has recently used.
	CPUUse float64 `json:"cpu_use,omitempty"`
	// Voters is the size of the smallest Raft group on the machine; see quorum.Reported.
	Voters int `json:"voters,omitempty"`

	DiskRoom int64 `json:"disk_room,omitempty"` // see jetstreamlog.DiskRoom
}

// Integrity is what a machine has found out about its own replicas and its speed.
type Integrity struct {
	State    string   `json:"state"`              // a value of Status.State, except StateDown and StateLeaving
	Detail   string   `json:"detail,omitempty"`   // the progress of the check, or what is wrong
	Diverged []string `json:"diverged,omitempty"` // the streams whose replica differs from the majority
	Shortage Shortage `json:"shortage,omitempty"` // for StateSlow and StateIsolated
}

// SyncRequest is the request for Sync.
type SyncRequest struct {
	To string `json:"to"` // the intended receiver, whose address may now belong to its replacement
	// WasCalled means that the receiver has reached the sender's process, which is not ready until then.
	WasCalled bool `json:"was_called,omitempty"`
	Report
}

// ListRequest is the request for List.
type ListRequest struct {
	Probe bool `json:"probe,omitempty"` // call the other stores first, to notice a failure in the last seconds
}

// RemoveRequest is the request for Remove.
type RemoveRequest struct {
	Name   string `json:"name"`
	DryRun bool   `json:"dry_run,omitempty"` // only check that the machine may be removed
}

// ReplicasRequest is the request for SetReplicas.
type ReplicasRequest struct {
	Replicas int  `json:"replicas"`
	DryRun   bool `json:"dry_run,omitempty"` // only check that the change can begin
}

// Overview is the reply to List, and the output of px machine list --json.
type Overview struct {
	Replicated     bool     `json:"replicated"`
	Streams        int      `json:"streams"`         // 0 if the stores have no leader
	HealthyStreams int      `json:"healthy_streams"` // streams with the chosen number of replicas, all current
	Waiting        string   `json:"waiting,omitempty"`
	Machines       []Status `json:"machines"`

	Replicas  int    `json:"replicas"`           // the chosen number
	Changing  string `json:"changing,omitempty"` // the progress of a change of that number
	Tolerance int    `json:"failures_tolerated"` // how many further machines may fail now, whichever they are
}

// Divergences describes the diverged replicas, for an export that may have read from them.
func (o Overview) Divergences() (descriptions []string) {
	for _, m := range o.Machines {
		if m.State == StateDiverged {
			descriptions = append(descriptions,
				"the replicas on machine "+m.Name+" have diverged, so rooms may lack messages; see px help repair")
		}
	}
	return descriptions
}

// Status describes one machine in an Overview.
type Status struct {
	Name     string `json:"name"`
	Addr     Addr   `json:"address"`
	Store    bool   `json:"store"`
	State    string `json:"state"`    // one of the constants below
	Replicas int    `json:"replicas"` // number of streams of which it has a replica
	Leaders  int    `json:"leaders"`  // number of streams that it leads

	Detail string `json:"detail,omitempty"` // see Integrity.Detail
}

// IsStoreHeld reports whether the machine is running, but its store takes no part in the cluster.
func (s Status) IsStoreHeld() bool {
	return s.State == StateChecking || s.State == StateDamaged || s.State == StateIsolated
}

// The values of Status.State.
const (
	StateUp      = "up"
	StateDown    = "down"
	StateLeaving = "leaving"

	StateChecking = "checking" // it verifies its replicas before it starts its store
	StateDamaged  = "damaged"  // its store stays stopped until it can be repaired
	StateDiverged = "diverged" // its store runs, but a replica differs from the majority
	StateSlow     = "slow"     // its disk or CPU is slow, but the others cannot serve without it
	StateIsolated = "isolated" // its disk or CPU is or was slow, and the others have disconnected its store
)

// RejectedError is a machine's final answer that it will not execute a request. Repeating the request, or sending it to
// another machine, does not help.
type RejectedError struct{ Reason string }

func (e *RejectedError) Error() string { return e.Reason }

// Reject returns err as a *RejectedError, or nil if err is nil.
func Reject(err error) error {
	if err == nil {
		return nil
	}
	return &RejectedError{Reason: err.Error()}
}

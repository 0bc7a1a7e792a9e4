package stress

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// All, as the value of Profile.Senders, means that every session sends.
const All = -1

// Profile is a workload. If Window is set, senders work in closed loop: they wait for acknowledgements. If Rate or
// Every is set, they work in open loop: they send on a fixed schedule. If none is set, all sessions only read.
type Profile struct {
	Name     string        `json:"name"`
	Prefix   string        `json:"prefix"` // prefix of room names; empty means "stress"
	Rooms    int           `json:"rooms"`
	Sessions int           `json:"sessions"` // total number of sessions; session i joins consecutive rooms, starting at room i
	Joins    int           `json:"joins"`    // rooms per session
	Senders  int           `json:"senders"`  // sending sessions per room, or All for every session
	Window   int           `json:"window"`   // closed loop: unacknowledged messages per sender and room
	Rate     float64       `json:"rate"`     // open loop: total messages per second, evenly spaced
	Every    time.Duration `json:"every"`    // open loop: interval between a session's messages, which rotate over its rooms
	Size     int           `json:"size"`     // bytes of content
	Messages int           `json:"messages"` // total number of messages after which senders stop; 0 means no limit
	Warmup   time.Duration `json:"warmup"`   // traffic before measuring begins
	Duration time.Duration `json:"duration"` // length of the measurement
	// Ramp is the time over which sessions join, evenly spaced; each starts sending immediately. If Ramp is 0, all
	// sessions join before any sends. If Duration is longer than Ramp, latencies are only recorded after the last join.
	Ramp     time.Duration `json:"ramp"`
	Original bool          `json:"original"` // sessions use the protocol of legacy clients
	Flood    bool          `json:"flood"`    // measure twice, the second time during a flood (see Flood)
	Talk     int           `json:"talk"`     // messages that a session sends per room before a new session replaces it; 0: sessions are never replaced
}

// Profiles returns the named workloads, in the order of the documentation.
func Profiles() []Profile {
	closed := Profile{Joins: 1, Size: 21, Warmup: time.Second, Duration: 10 * time.Second}
	fanout, rooms, small := closed, closed, closed
	fanout.Name, fanout.Rooms, fanout.Sessions, fanout.Senders, fanout.Window = "fanout", 1, 1000, 4, 8
	rooms.Name, rooms.Rooms, rooms.Sessions, rooms.Senders, rooms.Window = "rooms", 24, 2400, 4, 4
	small.Name, small.Rooms, small.Sessions, small.Senders, small.Window = "small", 24, 120, All, 1
	latency := closed
	latency.Name, latency.Rooms, latency.Sessions, latency.Senders, latency.Rate = "latency", 1, 100, 4, 200
	idle := closed
	idle.Name, idle.Rooms, idle.Sessions, idle.Joins, idle.Warmup = "idle", 24, 2000, 5, 3*time.Second
	churn := closed
	churn.Name, churn.Rooms, churn.Sessions, churn.Joins, churn.Senders, churn.Window, churn.Talk = "churn", 24, 100, 5, All, 1, 4
	ancestor := closed
	ancestor.Name, ancestor.Rooms, ancestor.Sessions, ancestor.Joins, ancestor.Senders = "ancestor", 24, 2400, 5, All
	ancestor.Every, ancestor.Ramp, ancestor.Warmup = 10*time.Second, 3*time.Minute, 0
	ancestor.Duration = ancestor.Ramp
	original := ancestor
	original.Name, original.Original, original.Ramp = "original", true, 2*time.Minute
	flood := closed
	flood.Name, flood.Flood, flood.Rooms, flood.Sessions, flood.Senders = "flood", true, 24, 500, All
	flood.Every, flood.Warmup, flood.Duration = 5*time.Second, 5*time.Second, 30*time.Second
	return []Profile{fanout, rooms, small, latency, idle, churn, flood, ancestor, original}
}

// Named returns the profile with this name.
func Named(name string) (Profile, error) {
	list := Profiles()
	i := slices.IndexFunc(list, func(p Profile) bool { return p.Name == name })
	if i < 0 {
		names := make([]string, len(list))
		for i, p := range list {
			names[i] = p.Name
		}
		return Profile{}, fmt.Errorf("there is no profile %q; choose one of %v", name, names)
	}
	return list[i], nil
}

// Describe returns a one-line description of the profile.
func (p Profile) Describe() string {
	who := fmt.Sprintf("%d of each speak", p.Senders)
	if p.Senders == All {
		who = "all speak"
	}
	how := ""
	switch {
	case p.silent():
		who = "nobody speaks"
	case p.Window > 0:
		how = fmt.Sprintf(", %d messages unacknowledged each", p.Window)
	case p.Rate > 0:
		how = fmt.Sprintf(", %g messages a second in all", p.Rate)
	case p.Every > 0:
		how = fmt.Sprintf(", each every %s", p.Every)
	}
	if p.Ramp > 0 {
		how += fmt.Sprintf("; they come over %s", p.Ramp)
	}
	if p.Talk > 0 {
		how += fmt.Sprintf("; they leave after %d in each room and others come", p.Talk)
	}
	if p.Flood {
		how += "; then others flood the server"
	}
	sessions := "sessions"
	if p.Original {
		sessions = "of the original's clients"
	}
	return fmt.Sprintf("%d %s in %d of %d rooms each; %s%s", p.Sessions, sessions, p.Joins, p.Rooms, who, how)
}

// openLoop reports whether senders send on a fixed schedule, without waiting for acknowledgements.
func (p Profile) openLoop() bool { return p.Rate > 0 || p.Every > 0 }

// silent reports whether no session sends.
func (p Profile) silent() bool {
	return p.Senders == 0 || p.Window == 0 && !p.openLoop()
}

// Check returns an error if the profile is invalid or inconsistent.
func (p Profile) Check() error {
	switch {
	case p.Rooms < 1 || p.Sessions < 1:
		return errors.New("--room-count and --sessions must be at least 1")
	case p.Joins < 1 || p.Joins > p.Rooms:
		return fmt.Errorf("--joins is %d, but must be between 1 and the number of rooms, %d (--room-count)", p.Joins, p.Rooms)
	case p.Size < headSize || p.Size > maxSize:
		return fmt.Errorf("--size is %d, but must be %d to %d bytes (each message must have space for its sender's ID and a counter)", p.Size, headSize, maxSize)
	case p.Window < 0 || p.Rate < 0 || p.Every < 0 || p.Messages < 0 || p.Warmup < 0 || p.Ramp < 0 || p.Talk < 0:
		return errors.New("--window, --rate, --every, --messages, --warmup, --ramp and --talk cannot be negative")
	case p.Duration <= 0:
		return errors.New("--duration must be positive")
	case p.Window > 0 && (p.Rate > 0 || p.Every > 0) || p.Rate > 0 && p.Every > 0:
		return errors.New("--window, --rate and --every are mutually exclusive; note that the selected profile may already set one of them")
	case p.Rate > 0 && p.Ramp > 0:
		return errors.New("--rate cannot be combined with --ramp; use --every instead of --rate")
	case p.Ramp > p.Duration:
		return errors.New("--ramp must not be longer than --duration")
	case p.Flood && (p.Original || p.Ramp > 0 || p.Talk > 0):
		return errors.New("the flood profile cannot be combined with --ramp, --talk or legacy clients")
	case p.Talk > 0 && p.Ramp > 0:
		return errors.New("session churn (--talk) cannot be combined with --ramp")
	case p.Talk > 0 && p.Window != 1:
		return errors.New("session churn (--talk) requires --window 1")
	case p.Talk > 0 && p.Original:
		return errors.New("session churn (--talk) cannot be combined with legacy clients, because the server does not confirm when they leave a room")
	}
	return nil
}

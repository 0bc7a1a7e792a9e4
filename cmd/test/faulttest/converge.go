package faulttest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// convergeLimit is how long a cluster may take, after a phase of faults, until all rooms are writable, all partition
// tables are equal and all rooms list the right users as present. The test keeps waiting for up to convergeTimeout,
// because the delay that a busy machine has added is only known at the end of the run.
const (
	convergeLimit   = 10 * time.Second
	convergeTimeout = 40 * time.Second
)

// status fetches the cluster status from a router or px up process.
func (p *Process) status(ctx context.Context) (report comms.StatusReport, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.HTTP+"/status", nil)
	if err != nil {
		return report, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return report, err
	}
	defer resp.Body.Close()
	return report, json.NewDecoder(resp.Body).Decode(&report)
}

// AgreedTable checks invariant I8: all running processes have the same partition table, and every router lists exactly
// the running processes. It returns that table, or an error that names the process that differs.
func (c *Cluster) AgreedTable(ctx context.Context) (table string, err error) {
	tables := map[string]string{}
	for _, p := range append(c.Live("router"), c.Live("up")...) {
		report, err := p.status(ctx)
		if err != nil {
			return "", fmt.Errorf("status of %s: %w", p.Name, err)
		}
		tables[p.Name] = report.Table
		var names, want []string
		for _, m := range report.Members {
			names = append(names, m.Name)
			if m.Role == "shard" && m.State != "active" || m.State == "leaving" {
				return "", fmt.Errorf("%s has %s as %s", p.Name, m.Name, m.State)
			}
			if p.Kind == "up" && m.Role == "shard" {
				if tables[m.Name], err = c.partitionTableVersion(ctx, m.Client); err != nil {
					return "", fmt.Errorf("table of %s: %w", m.Name, err)
				}
			}
		}
		for _, q := range append(c.Live("shard"), c.Live("router")...) {
			want = append(want, q.Name)
		}
		slices.Sort(names)
		slices.Sort(want)
		if nodes := 2*len(c.Live("up")) + len(c.Live("shard")); c.opts.Machines > 0 && len(names) != nodes {
			return "", fmt.Errorf("%s has the members %v, alive are %d", p.Name, names, nodes)
		}
		// Skip the comparison for px up, whose nodes share one process and so do not match the list of processes.
		if p.Kind == "router" && !c.opts.Up && !slices.Equal(names, want) {
			return "", fmt.Errorf("%s has the members %v, alive are %v", p.Name, names, want)
		}
	}
	for _, p := range c.Live("shard") {
		if tables[p.Name], err = c.partitionTableVersion(ctx, p.Client); err != nil {
			return "", fmt.Errorf("table of %s: %w", p.Name, err)
		}
	}
	for name, t := range tables {
		if table == "" {
			table = t
		}
		if t != table {
			return "", fmt.Errorf("tables differ: %v (%s)", tables, name)
		}
	}
	return table, nil
}

func (c *Cluster) partitionTableVersion(ctx context.Context, addr string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	e, err := c.peers.Call(ctx, addr, comms.Status{})
	if err != nil {
		return "", err
	}
	report, ok := e.(comms.StatusReport)
	if !ok {
		return "", fmt.Errorf("%s answers %T", addr, e)
	}
	return report.Table, nil
}

// converge waits until all nodes agree on the partition table and all rooms are writable (invariants I8 and I12 of
// package checker). It returns the time since the last fault was healed.
func converge(ctx context.Context, c *Cluster, l *Load, healed time.Time) (time.Duration, error) {
	var why error
	for {
		_, why = c.AgreedTable(ctx)
		if why == nil {
			if rooms := l.notWritable(healed); len(rooms) > 0 {
				why = fmt.Errorf("not writable: %v", rooms)
			}
		}
		took := time.Since(healed)
		if why == nil {
			return took, nil
		}
		if took > convergeTimeout || ctx.Err() != nil {
			return took, fmt.Errorf("I12 converges: %s after the last fault: %w", took.Round(time.Millisecond), why)
		}
		sleep(ctx, 20*time.Millisecond)
	}
}

// awaitPresence waits until every room lists exactly its readers as present.
func awaitPresence(ctx context.Context, l *Load, healed time.Time) error {
	s, err := l.connect(ctx, "looker")
	if err != nil {
		return err
	}
	defer s.Close()
	go func() {
		for range s.Events() { // Discard the events, so that the session does not block.
		}
	}()
	for _, room := range l.Rooms() {
		for {
			shown, err := participants(ctx, l, room)
			want := l.readersOf(room)
			if err == nil && slices.Equal(shown, want) {
				break
			}
			if time.Since(healed) > convergeTimeout || ctx.Err() != nil {
				return fmt.Errorf("I12 converges: #%s shows %v, there are %v; %v", room, shown, want, err)
			}
			sleep(ctx, 100*time.Millisecond)
		}
	}
	return nil
}

// participants joins a room and returns the other users that it lists as present.
func participants(ctx context.Context, l *Load, room string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	r := &rawReader{load: l, room: room, user: "looker"}
	conn, users, err := r.enter(ctx)
	if err != nil {
		return nil, err
	}
	conn.Close()
	return slices.DeleteFunc(users, func(u string) bool { return u == r.user }), nil
}

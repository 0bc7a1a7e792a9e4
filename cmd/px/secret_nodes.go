package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// secretReloadTimeout is how long nodes may take to load a new secret. They check twice a second.
const secretReloadTimeout = 3 * time.Second

// await waits until wanted accepts every node's secret fingerprints (comms.MemberStatus.Secrets). Its error lists the
// lagging nodes; do describes the expected state for that message.
func (s *rotation) await(do string, wanted func(fingerprints string) bool) error {
	for deadline := time.Now().Add(secretReloadTimeout); ; {
		members, err := s.nodes()
		if err == nil {
			err = s.checkFile()
		}
		if err != nil {
			return err
		}
		var lagging []string
		for _, m := range members {
			switch {
			case m.Unknown:
				lagging = append(lagging, m.Name+" does not answer")
			case m.Secrets == "":
				lagging = append(lagging, m.Name+" is of an earlier version: update it first")
			case !wanted(m.Secrets) && s.file == "":
				lagging = append(lagging, m.Name+" has another PX_SECRET: start it again with this one")
			case !wanted(m.Secrets):
				lagging = append(lagging, m.Name+" has not read "+s.file+": if it is on another machine, copy the file there")
			}
		}
		if len(lagging) == 0 {
			return nil
		}
		if time.Now().After(deadline) || s.file == "" { // With PX_SECRET, nodes must be restarted, so waiting is pointless.
			return fmt.Errorf("not all members %s yet: %s", do, strings.Join(lagging, "; "))
		}
		select {
		case <-s.c.Context.Done():
			return service.ErrInterrupted
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// nodes returns the status of all nodes. A router knows the status of all shards but not of other routers, so each
// router is queried separately.
func (s *rotation) nodes() ([]comms.MemberStatus, error) {
	ctx, cancel := context.WithTimeout(s.c.Context, requestTimeout())
	defer cancel()
	report, err := s.session.Status(ctx)
	if err != nil {
		return nil, err
	}
	isEarlier := func(m comms.MemberStatus) bool {
		return m.Role == string(membership.RoleRouter) && !m.Unknown && m.Secrets == ""
	}
	if i := slices.IndexFunc(report.Members, isEarlier); i >= 0 {
		return report.Members[i : i+1], nil // An older router has responded, and it omits the other nodes' fingerprints.
	}
	named, err := parseRouters(s.c.String("router"))
	if err != nil {
		return nil, err
	}
	for i, m := range report.Members {
		if m.Role != string(membership.RoleRouter) || !m.Unknown {
			continue
		}
		for _, addr := range append([]string{m.Client}, named...) { // A router's public address may only be reachable from outside.
			answer, _ := s.askAt(ctx, addr, comms.Status{}) //nolint:errcheck // then it stays unknown
			at, _ := answer.(comms.StatusReport)
			if j := slices.IndexFunc(at.Members, func(of comms.MemberStatus) bool { return of.Boot == m.Boot && !of.Unknown }); j >= 0 {
				report.Members[i] = at.Members[j]
				break
			}
		}
	}
	return report.Members, nil
}

// askRouter sends a command to the first router in --router that responds.
func (s *rotation) askRouter(ctx context.Context, command comms.Command) (answer comms.Event, err error) {
	named, err := parseRouters(s.c.String("router"))
	for _, addr := range named {
		answer, err = s.askAt(ctx, addr, command)
		if refused := (*comms.Error)(nil); err == nil || errors.As(err, &refused) {
			return answer, err
		}
	}
	return nil, err
}

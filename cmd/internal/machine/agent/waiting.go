package agent

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// waitNotice gives the log, /readyz, px status and px machine list one reason why the machine is not ready. It has one
// caller at a time, who must end with an empty reason.
type waitNotice struct {
	dir    string
	logger *slog.Logger

	reason string
	stop   func() // ends the refreshing of the reason's file
}

func (w *waitNotice) set(reason string) {
	if reason == w.reason {
		return
	}
	if w.stop != nil {
		w.stop()
	}
	w.reason = reason
	w.write(reason)
	if reason == "" {
		return
	}
	w.logger.Info("this machine is waiting", "reason", reason)
	ctx, cancel := context.WithCancel(context.Background())
	var refreshing sync.WaitGroup
	refreshing.Go(func() {
		for ctxtime.Sleep(ctx, machine.WaitingRefresh) == nil {
			w.write(reason)
		}
	})
	w.stop = func() {
		cancel()
		refreshing.Wait()
	}
}

func (w *waitNotice) write(reason string) {
	if err := machine.SetWaiting(w.dir, reason); err != nil {
		w.logger.Debug("cannot record why this machine is waiting", "err", err)
	}
}

// explainStart keeps the notice up to date until the machine is ready, and its replicas have caught up. From then on,
// only a removal or a wrong clock is a reason.
func (a *Agent) explainStart(ctx context.Context) error {
	defer a.waiting.set("")
	for delay := missedSyncs * syncInterval; ; delay = syncInterval { // Until the first reports, all machines seem down.
		select {
		case <-ctx.Done():
			return nil
		case <-a.started:
			a.waiting.set("")
			for ctxtime.Tick(ctx, syncInterval) == nil {
				a.waiting.set(cmp.Or(a.leavingObstacle(), a.clock.state().obstacle()))
			}
			return nil
		case <-time.After(delay):
			a.waiting.set(cmp.Or(a.leavingObstacle(), a.clock.state().obstacle(), a.startObstacle()))
		}
	}
}

// setRetried records the error of a step of the start that is being retried, or nil once that has succeeded.
func (a *Agent) setRetried(err error) { a.retried.Store(&err) }

func (a *Agent) startObstacle() string {
	if err := a.retried.Load(); err != nil && *err != nil {
		return localPort.ReplaceAllString((*err).Error(), "->")
	}
	switch integrity := a.replicas.status.integrity(); {
	case a.file.State().ServesSQLite():
		return ""
	case integrity.State == machine.StateChecking:
		return "px is checking this machine's replicas"
	case integrity.State == machine.StateDamaged:
		return "this machine's replicas are damaged: " + integrity.Detail
	}
	if text := a.waitingFor(); text != "" {
		return "the rooms are not replicated yet: " + text
	}
	if a.Self().NoStore {
		return "the replicated storage does not respond yet"
	}
	if text := a.reachObstacle(); text != "" {
		return text
	}
	return fmt.Sprintf("this machine's replicas are catching up, which requires port %d between the machines",
		a.Self().Addr.Port(machine.PortRoutes))
}

// reachObstacle returns "" if all stores that are up have called this machine, and form a majority with it. Otherwise a
// rolling restart would continue while cached DNS records keep the restarted machines apart.
func (a *Agent) reachObstacle() string {
	others, _ := a.otherStores()
	var down []machine.Member
	var oneWay []string
	for _, m := range others {
		if _, up := a.peers.get(m); !up {
			down = append(down, m)
		} else if _, hasCalled := a.peers.callers.Load(m.Name); !hasCalled {
			oneWay = append(oneWay, m.Name)
		}
	}
	isMajority := quorum.Voters(len(others) + 1).Survives(len(down))
	for _, m := range down { // That machine is running, so a recovery would be the wrong advice.
		if refusal, isRefused := a.peers.refusals.Load(m.Name); isRefused && !isMajority {
			return fmt.Sprintf("machine %s: %s", m.Name, refusal)
		}
	}
	switch stores := len(others) + 1; {
	case !isMajority:
		return fmt.Sprintf("only %d of the %d machines that store replicas respond: start px on %s, and check the firewalls; "+
			"if px is running there, follow its log; %s",
			stores-len(down), stores, describeAddrs(down), jetstreamlog.RestoreFromSurvivor)
	case len(oneWay) > 0:
		return fmt.Sprintf("%s cannot reach this machine at %s yet: wait for cached DNS records to expire, and check the firewalls",
			strings.Join(oneWay, ", "), a.Self().Addr.At(machine.PortControl))
	}
	return ""
}

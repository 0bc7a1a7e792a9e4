package agent

import (
	"net/http"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testwait"
)

func TestProbesFollowTheMachineFromItsStart(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three NATS servers")
	}
	t.Parallel()
	first, cfg := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)}), configFor(t, t.TempDir())
	cfg.HTTP = string(freeAddr(t))
	second := startWith(t, cfg, Options{Addr: freeAddr(t), Token: first.token(time.Hour)})
	probe := func(path string) int {
		response, err := http.Get("http://" + cfg.HTTP + path)
		must(t, err)
		response.Body.Close()
		return response.StatusCode
	}
	checkOnlyAlive := func(when string) {
		if alive, ready := probe("/healthz"), probe("/readyz"); alive != http.StatusOK || ready != http.StatusServiceUnavailable {
			t.Errorf("%s: /healthz returns %d and /readyz %d, want 200 and 503", when, alive, ready)
		}
		if caughtUp, err := machine.HasCaughtUp.Call(t.Context(), first.client, second.Self().Addr, struct{}{}); caughtUp || err != nil {
			t.Errorf("%s: gateways are told %t, %v; want that the machine has not caught up", when, caughtUp, err)
		}
	}
	checkOnlyAlive("before the third machine has joined")
	first.join(t)
	testwait.Until(t, "the machine is ready", func() bool { return probe("/readyz") == http.StatusOK })
	second.caughtUp.Store(false)
	checkOnlyAlive("with a router and outdated replicas")
}

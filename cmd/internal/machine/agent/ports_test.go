package agent

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testwait"
)

func occupy(t *testing.T, network, addr string) (program io.Closer) {
	t.Helper()
	var err error
	if network == "udp" {
		program, err = net.ListenPacket(network, addr)
	} else {
		program, err = net.Listen(network, addr)
	}
	must(t, err)
	t.Cleanup(func() { program.Close() })
	return program
}

func TestMachineWithABusyPortDoesNotJoin(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	const monitoring, webhooks, ssh = 1, 2, 3
	for network, busy := range map[string][]machine.Port{
		"udp": {machine.PortRouterGossip, machine.PortShardGossip},
		"tcp": {
			machine.PortRouter, machine.PortShard, machine.PortRouterGossip, machine.PortShardGossip,
			machine.PortStore, machine.PortRoutes, machine.PortControl, monitoring, webhooks, ssh,
		},
	} {
		for _, port := range busy {
			addr, cfg := freeAddr(t), configFor(t, filepath.Join(t.TempDir(), "data"))
			cfg.HTTP, cfg.WebhookListen = addr.At(monitoring), addr.At(webhooks)
			occupy(t, network, addr.At(port))
			_, err := New(t.Context(), cfg, Options{Addr: addr, Token: first.token(time.Hour), SSH: addr.At(ssh)})
			if err == nil || !strings.Contains(err.Error(), addr.At(port)) {
				t.Errorf("%s port +%d: got error %v, want one with the address", network, port, err)
			}
			if _, err := os.Stat(cfg.Data); err == nil {
				t.Errorf("%s port +%d: the data directory was created", network, port)
			}
		}
	}
}

func TestPortThatIsTakenAfterTheJoinStopsNoStore(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three NATS servers")
	}
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	second := first.join(t)
	onStorePort := occupy(t, "tcp", first.Self().Addr.At(machine.PortRoutes))
	onRouterPort := occupy(t, "tcp", string(second.Self().Addr))
	third := first.join(t)
	testwait.Until(t, "the other stores run", func() bool { return second.store.Load() != nil && third.store.Load() != nil })
	onStorePort.Close()
	<-third.Ready()
	onRouterPort.Close()
	select {
	case <-second.Ready():
	case <-second.done:
		t.Errorf("the second machine has ended: %v", second.stop())
	}
}

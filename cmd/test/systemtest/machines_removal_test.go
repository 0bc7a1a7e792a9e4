package systemtest

import (
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/resources/testkit/testlevel"
)

// monitoredMachine is a machine with a monitoring port.
type monitoredMachine struct {
	machineHost
	probes  string
	web     string // the address of its gateway, if it has one
	process *process
}

// launch runs px up without waiting, because the machine may have no majority.
func (m *monitoredMachine) launch(flags ...string) {
	m.t.Helper()
	var err error
	m.process, _, err = spawn(m.t, m.command(append([]string{"up", "--machine", m.addr, "--http", m.probes}, flags...)...))
	if err != nil {
		m.t.Fatal(err)
	}
}

// awaitHTTP waits until a monitoring endpoint returns a status and a text.
func (m *monitoredMachine) awaitHTTP(path string, status int, text string) {
	m.t.Helper()
	await(m.t, path+": "+text, func() bool {
		conn, err := net.Dial("tcp", m.probes)
		if err != nil {
			return false
		}
		conn.Close()
		got, body := request(m.t, "GET", "http://"+m.probes+path, "", "")
		return got == status && strings.Contains(body, text)
	})
}

// awaitExit waits until px has ended because of the machine's removal.
func (m *monitoredMachine) awaitExit() {
	m.t.Helper()
	awaitLog(m.t, m.process, "was removed from the cluster")
}

// beginRemoval is px machine remove without the wait for the replicas.
func (m *monitoredMachine) beginRemoval(name string) error {
	machines, err := admin.OpenMachines(m.data, filepath.Join(m.other, "secret"), "")
	if err != nil {
		return err
	}
	defer machines.Close()
	return machines.Remove(m.t.Context(), machine.RemoveRequest{Name: name})
}

// add joins a new machine, which runs the given px, to the cluster of m.
func (m *monitoredMachine) add(binary string, flags ...string) *monitoredMachine {
	added := &monitoredMachine{machineHost: newMachineHost(m.t), probes: freeAddr(m.t)}
	added.binary = binary
	token := strings.TrimSpace(m.px("machine", "token"))
	added.process = added.up(append([]string{"--join", token, "--http", added.probes}, flags...)...)
	return added
}

// startFourMachines waits until four machines, which run the given px, are ready and have their shares of the replicas.
func startFourMachines(t *testing.T, binary string) (machines []*monitoredMachine) {
	reserveCPU(t)
	first := &monitoredMachine{machineHost: newFirstMachineHost(t), probes: freeAddr(t)}
	first.binary = binary
	first.process = first.up("--http", first.probes)
	machines = []*monitoredMachine{first}
	for range 3 {
		web := freeAddr(t)
		m := first.add(binary, "--web", web)
		m.web = web
		machines = append(machines, m)
	}
	await(t, "even replicas", func() bool {
		list := first.px("machine", "list", "--json")
		shares := strings.Count(list, `"replicas":7`) + strings.Count(list, `"replicas":8`)
		return shares == len(machines) && strings.Contains(list, `"healthy_streams":10`)
	})
	for _, m := range machines {
		m.awaitHTTP("/readyz", http.StatusOK, "ready")
	}
	return machines
}

// While a machine is down, no replica moves, so the accepted removal stays in its first stage.
func TestLongOneOfTwoRemovalsIsAcceptedAndHandsOverFirst(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	machines := startFourMachines(t, "")
	staying, down, targets := machines[0], machines[1], machines[2:]
	down.process.signal(syscall.SIGTERM)
	<-down.process.exited
	errs := make([]error, len(targets))
	var removals sync.WaitGroup
	for i, target := range targets {
		name := target.name()
		removals.Go(func() { errs[i] = target.beginRemoval(name) })
	}
	removals.Wait()
	accepted := slices.Index(errs, nil)
	if accepted < 0 || !strings.Contains(fmt.Sprint(errs[1-accepted]), "needs at least 3 machines") {
		t.Fatalf("got the errors %v, want one rejection", errs)
	}

	leaver := targets[accepted]
	leaver.awaitHTTP("/readyz", http.StatusServiceUnavailable, "leaving the cluster")
	await(t, "the handover", func() bool {
		status, _, _ := runCommand(staying.command("status"))
		return status != "" && !strings.Contains(status, leaver.name()+"-s1")
	})
	if conn, err := net.Dial("tcp", leaver.web); err == nil {
		conn.Close()
		t.Error("the leaving machine accepts browsers' connections")
	}
	staying.px("send", "--room", "general", "the leaving machine's store still votes")
	down.launch()
	leaver.awaitExit()
}

func TestLongStatusExplainsRemovalsThatAnEarlierReleaseLeftStuck(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const release011 = "6618a42d"
	machines := startFourMachines(t, released.Px(t, release011))
	for _, m := range machines {
		m.process.kill()
	}
	pairs := [][]*monitoredMachine{machines[:2], machines[2:]}
	for _, pair := range pairs { // Neither pair learns of the other's removal, as if both were simultaneous.
		pair[0].launch()
		pair[1].launch()
		await(t, "both machines", func() bool {
			list, _, _ := runCommand(pair[0].command("machine", "list", "--json"))
			return strings.Count(list, `"state":"up"`) == len(pair)
		})
		if err := pair[0].beginRemoval(pair[1].name()); err != nil {
			t.Fatal(err)
		}
		pair[0].process.kill()
		pair[1].process.kill()
	}

	for _, m := range machines {
		m.binary = ""
		m.launch()
	}
	first := machines[0]
	for _, pair := range pairs {
		first.await("the removal of machine "+pair[1].name()+" makes no progress", "status")
		pair[1].awaitHTTP("/readyz", http.StatusServiceUnavailable, "leaving the cluster")
	}
	first.await("add a machine", "status")
	first.await("add a machine", "machine", "list")
	first.add("")
	for _, pair := range pairs {
		pair[1].awaitExit()
	}
	await(t, "the end of the fault", func() bool {
		status, _, _ := runCommand(first.command("status"))
		return status != "" && !strings.Contains(status, "makes no progress")
	})
}

func TestLongMachineWithoutStoreHasHealthChecks(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	first := &monitoredMachine{machineHost: hosts[0]}
	m := first.add("", "--no-store")
	m.awaitHTTP("/healthz", http.StatusOK, "ok")
	m.awaitHTTP("/readyz", http.StatusOK, "ready")
	m.awaitHTTP("/metrics", http.StatusOK, `name="`+m.name()+`-s1",role="shard",le="+Inf"}`)
	m.awaitHTTP("/status", http.StatusOK, m.name()+"-s1")

	second := first.add("", "--no-store", "--http", m.probes)
	awaitLog(t, second.process, "cannot serve health checks")

	t.Log("an address that is in use prevents no start")
	router, err := launch(t, m.command("router", "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--http", m.probes))
	if err != nil {
		t.Fatalf("a router beside the machine: %v: %s", err, router.log())
	}
	awaitLog(t, router, "cannot serve health checks")
	await(t, "the rejection of a removal that would leave the router running", func() bool {
		_, errs, _ := runCommand(first.command("machine", "remove", "--dry-run", m.name()))
		return strings.Contains(errs, "may use its data directory: router-")
	})
	second.process.kill()
	second.process = second.up("--http", machine.Addr(second.addr).At(machine.PortShard))
	awaitLog(t, second.process, "cannot serve health checks")

	for _, p := range nodes {
		p.kill()
	}
	m.awaitHTTP("/readyz", http.StatusServiceUnavailable, "not ready")
}

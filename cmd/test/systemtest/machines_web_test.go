package systemtest

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// startThreeMachines returns a cluster whose rooms are replicated.
func startThreeMachines(t *testing.T, flags ...string) (hosts []machineHost, nodes []*process) {
	reserveCPU(t)
	hosts = []machineHost{newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)}
	nodes = []*process{hosts[0].up(flags...)}
	token := strings.TrimSpace(hosts[0].px("machine", "token"))
	flags = append([]string{"--join", token}, flags...)
	nodes = append(nodes, hosts[1].up(flags...), hosts[2].up(flags...))
	awaitThreeMachines(hosts...)
	return hosts, nodes
}

// servedSerial returns the serial number of the certificate at all addresses, or "" unless they serve the same one.
func servedSerial(addrs ...string) (serial string) {
	for _, addr := range addrs {
		conn, err := tls.Dial("tcp", addr, &tls.Config{ServerName: webHost, InsecureSkipVerify: true})
		if err != nil {
			return ""
		}
		served := conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
		conn.Close()
		if serial != "" && served != serial {
			return ""
		}
		serial = served
	}
	return serial
}

func TestLongGatewaysShareCertificateAndRenewItWithoutFirstMachine(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	files := newWebCertificate(t)
	addr, url := freeWebAddr(t, "https")
	_, port, _ := net.SplitHostPort(addr)
	var resolved atomic.Int32 // the index of the machine that the authority reaches
	_, directory, _ := startPebble(t, addr, files, 30*time.Second, func() byte { return byte(1 + resolved.Load()) })
	hosts, nodes := startThreeMachines(t)
	addrs, gateways := make([]string, len(hosts)), make([]*process, len(hosts))
	startGateway := func(i int) {
		addrs[i] = fmt.Sprintf("127.0.0.%d:%s", 1+i, port)
		cmd := hosts[i].command("web", "--listen", addrs[i], "--url", url, "--acme", "--acme-directory", directory)
		cmd.Env = append(cmd.Env, "SSL_CERT_FILE="+files.CA)
		var err error
		if gateways[i], err = launch(t, cmd); err != nil {
			t.Fatal(err)
		}
	}
	for i := range hosts {
		startGateway(i)
	}
	await(t, "one certificate on all machines", func() bool { return servedSerial(addrs...) != "" })

	gateways[0].kill()
	nodes[0].kill()
	for _, survivor := range gateways[1:] {
		await(t, "a failed validation at the dead machine", func() bool { return strings.Contains(survivor.log(), "cannot renew") })
	}
	old := servedSerial(addrs[1])

	// The restart replaces the wait for the next attempt, in which the authority picks the other survivor's address.
	resolved.Store(2)
	gateways[1].kill()
	startGateway(1)
	await(t, "a new certificate on both survivors", func() bool {
		serial := servedSerial(addrs[1:]...)
		return serial != "" && serial != old
	})

	nodes[0] = hosts[0].up()
	startGateway(0)
	await(t, "the same certificate on the returned machine", func() bool { return servedSerial(addrs...) != "" })
}

func TestLongGatewayClosesItsPortWhileItsMachineIsCutOff(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	addr := freeAddr(t)
	gateway, err := launch(t, hosts[0].command("web", "--listen", addr, "--http", "127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	awaitReadiness := func(want string) {
		t.Helper()
		await(t, "/readyz with "+want, func() bool {
			_, body := request(t, "GET", "http://"+gateway.addr("http")+"/readyz", "", "")
			return strings.HasPrefix(body, want)
		})
	}
	awaitReadiness("ready")

	nodes[1].signal(syscall.SIGSTOP)
	nodes[2].signal(syscall.SIGSTOP)
	await(t, "a refused connection", func() bool {
		conn, err := net.Dial("tcp", addr)
		return err != nil || conn.Close() != nil
	})
	awaitReadiness("not ready: only 1 of the 3 machines")

	nodes[1].signal(syscall.SIGCONT) // Two machines are enough.
	awaitReadiness("ready")
	await(t, "the web client", func() bool {
		response, err := http.Get("http://" + addr)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

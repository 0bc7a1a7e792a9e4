package natstest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testport"
	"positivity-exchange/shard/roomlog"
)

// serverEnv is the environment variable that passes a Config to a server process.
const serverEnv = "PX_NATSTEST_SERVER"

// Config holds the settings of one server process.
type Config struct {
	Name       string
	Dir        string
	Host       string // address for clients; empty means 127.0.0.1
	Port       int    // port for client connections
	Cluster    int    // port for cluster routes; 0 for a standalone server
	Routes     []int  // the Cluster ports of all servers of the cluster
	Monitor    int    // port of the monitoring server
	SyncAlways bool   // sync each write to the disk
	MaxStore   int64  // storage limit in bytes; 0 means the available disk space
	User       string // with Password, required from all clients
	Password   string
	TLSCert    string // with TLSKey, enables TLS for clients
	TLSKey     string
	Conf       string // additional configuration, in the format of nats-server -c
}

// Main runs a server and exits if this process was started by Start or StartCluster. Otherwise it returns
// immediately.
func Main() {
	text := os.Getenv(serverEnv)
	if text == "" {
		return
	}
	if err := runServer(text); err != nil {
		fmt.Println("error", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// runServer runs a server with the JSON Config in text until standard input is closed.
func runServer(text string) error {
	var c Config
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		return err
	}
	opts := &server.Options{
		ServerName: c.Name, Host: c.host(), Port: c.Port, HTTPHost: "127.0.0.1", HTTPPort: c.Monitor,
		JetStream: true, StoreDir: c.Dir, NoSigs: true, SyncAlways: c.SyncAlways, JetStreamMaxStore: c.MaxStore, LogFile: filepath.Join(c.Dir, "log"), NoLog: false,
		Username: c.User, Password: c.Password,
	}
	if c.Cluster != 0 {
		opts.Cluster = server.ClusterOpts{Name: "px-test", Host: "127.0.0.1", Port: c.Cluster}
		for _, port := range c.Routes {
			opts.Routes = append(opts.Routes, &url.URL{Scheme: "nats", Host: fmt.Sprintf("127.0.0.1:%d", port)})
		}
	}
	if c.TLSCert != "" {
		tls, err := server.GenTLSConfig(&server.TLSConfigOpts{CertFile: c.TLSCert, KeyFile: c.TLSKey})
		if err != nil {
			return err
		}
		opts.TLSConfig, opts.TLS = tls, true
	}
	if c.Conf != "" {
		if err := opts.ProcessConfigString(c.Conf); err != nil {
			return err
		}
	}
	s, err := server.NewServer(opts)
	if err != nil {
		return err
	}
	s.ConfigureLogger()
	s.Start()
	if !s.ReadyForConnections(20 * time.Second) {
		return fmt.Errorf("the server is not ready after 20 s; see %s", opts.LogFile)
	}
	fmt.Println("ready")
	io.Copy(io.Discard, os.Stdin) //nolint:errcheck // blocks until the test process closes standard input or exits
	s.Shutdown()
	s.WaitForShutdown()
	return nil
}

// host is the address that clients connect to.
func (c Config) host() string {
	if c.Host == "" {
		return "127.0.0.1"
	}
	return c.Host
}

// TimeoutFactor is the jetstreamlog.Options.TimeoutFactor for a test that calls a log without retrying.
const TimeoutFactor = 30

// Server is one server process that a test owns.
type Server struct {
	Config Config
	cmd    *exec.Cmd
	stdin  io.Closer // closing it shuts the server down cleanly
}

// URL is where clients connect.
func (s *Server) URL() string { return fmt.Sprintf("nats://%s:%d", s.Config.host(), s.Config.Port) }

// MonitorURL is the address of the server's monitoring pages.
func (s *Server) MonitorURL() string { return fmt.Sprintf("http://127.0.0.1:%d", s.Config.Monitor) }

// Start runs one server with the settings in c, filling in its directory and ports.
func Start(t testing.TB, c Config) *Server {
	t.Helper()
	testlevel.System(t)
	c.Port = testport.Reserve(t)
	c.Monitor = c.Port + 1
	if c.Dir == "" {
		c.Dir = t.TempDir()
	}
	if c.Name == "" {
		c.Name = "n1"
	}
	s := &Server{Config: c}
	s.Start(t)
	t.Cleanup(s.Kill)
	return s
}

// StartCluster runs n servers as a cluster, and waits until each accepts connections.
func StartCluster(t testing.TB, n int) []*Server {
	t.Helper()
	return StartClusterAt(t, "", n)
}

// StartClusterAt is like StartCluster, but the servers accept clients on host, which must be a local address.
func StartClusterAt(t testing.TB, host string, n int) []*Server {
	t.Helper()
	if n == 1 {
		return []*Server{Start(t, Config{Host: host})}
	}
	testlevel.System(t)
	routes := make([]int, n)
	for i := range routes {
		routes[i] = testport.Reserve(t)
	}
	servers := make([]*Server, n)
	for i, port := range routes {
		servers[i] = &Server{Config: Config{
			Name: fmt.Sprintf("n%d", i+1), Dir: t.TempDir(), Host: host,
			Cluster: port, Port: port + 1, Monitor: port + 2, Routes: routes,
		}}
		t.Cleanup(servers[i].Kill)
	}
	for _, s := range servers {
		s.Start(t)
	}
	return servers
}

// URLs returns the servers' addresses in the format of the --store flag.
func URLs(servers []*Server) string {
	hosts := make([]string, len(servers))
	for i, s := range servers {
		hosts[i] = strings.TrimPrefix(s.URL(), "nats://")
	}
	return "nats://" + strings.Join(hosts, ",")
}

// Start starts the server's process, the first time or after Kill or Stop.
func (s *Server) Start(t testing.TB) {
	t.Helper()
	if err := s.Run(); err != nil {
		t.Fatal(err)
	}
}

// Run is like Start, but returns an error, for goroutines that may not call t.Fatal.
func (s *Server) Run() error {
	text, err := json.Marshal(s.Config)
	if err != nil {
		return err
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), serverEnv+"="+string(text))
	if s.stdin, err = cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.cmd = cmd
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || line != "ready\n" {
		s.Kill()
		log, _ := os.ReadFile(filepath.Join(s.Config.Dir, "log")) // the server may not have created its log file yet
		return fmt.Errorf("NATS server %s says %q: %w; its log ends with %s", s.Config.Name, line, err, log[max(0, len(log)-500):])
	}
	return nil
}

// Kill kills the process with SIGKILL. Its data is kept.
func (s *Server) Kill() {
	if s.cmd == nil {
		return
	}
	s.cmd.Process.Kill()
	s.cmd.Wait() //nolint:errcheck // the process was killed, so Wait always fails
	s.cmd = nil
}

// Stop shuts the process down cleanly.
func (s *Server) Stop() {
	if s.cmd == nil {
		return
	}
	s.stdin.Close()
	s.cmd.Wait() //nolint:errcheck // only the exit matters, not its status
	s.cmd = nil
}

// Freeze suspends the process and waits until it has stopped.
func (s *Server) Freeze(t testing.TB) {
	t.Helper()
	s.signal(syscall.SIGSTOP)
	for deadline := time.Now().Add(10 * time.Second); ; runtime.Gosched() {
		if state, _, err := roomlog.ProcessStat(s.cmd.Process.Pid); err != nil || state == 'T' {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("NATS server %s does not stop", s.Config.Name)
		}
	}
}

// Thaw resumes a suspended process.
func (s *Server) Thaw() { s.signal(syscall.SIGCONT) }

func (s *Server) signal(sig syscall.Signal) { s.cmd.Process.Signal(sig) }

// CPU returns the CPU time that the process has used, with a resolution of 10 ms. It works only on Linux.
func (s *Server) CPU(t testing.TB) time.Duration {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:]))
	user, err := strconv.Atoi(fields[11])
	system, err2 := strconv.Atoi(fields[12])
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	return time.Duration(user+system) * 10 * time.Millisecond
}

// BytesRead returns how many bytes the process has read from files and sockets. It skips the test except on Linux.
func (s *Server) BytesRead(t testing.TB) (n int64) {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", s.cmd.Process.Pid))
	if err != nil {
		t.Skip(err)
	}
	if _, err := fmt.Sscanf(string(b), "rchar: %d", &n); err != nil {
		t.Fatal(err)
	}
	return n
}

// Leads returns the number of streams that the server reports leading.
func (s *Server) Leads(t testing.TB) (n int) {
	t.Helper()
	client := http.Client{Timeout: 5 * time.Second}
	defer client.CloseIdleConnections()
	resp, err := client.Get(s.MonitorURL() + "/jsz?accounts=true&streams=true")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var jsz struct {
		Accounts []struct {
			Streams []struct {
				Cluster struct {
					Leader string `json:"leader"`
				} `json:"cluster"`
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&jsz); err != nil {
		t.Fatal(err)
	}
	for _, a := range jsz.Accounts {
		for _, stream := range a.Streams {
			if stream.Cluster.Leader == s.Config.Name {
				n++
			}
		}
	}
	return n
}

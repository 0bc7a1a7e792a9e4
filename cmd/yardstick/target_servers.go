package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/resources/ctxtime"
)

// target is a server that can be measured. Each run starts a fresh instance.
type target interface {
	name() string
	start(ctx context.Context) (runningTarget, error)
}

// runningTarget is a started target.
type runningTarget struct {
	dialect stress.Dialect
	kind    string // px or nats
	addr    string // host:port for clients; for px, the router's
	pids    []int  // processes that are measured
	others  []int  // processes that are measured separately: routers
	stop    func()

	data       string        // the data directory
	shards     []*process    // px's shards, from s1
	shardAddr  string        // address of the first shard
	shardReady time.Duration // how long the first shard took to become ready
}

// natsTarget is a NATS core server, run as a second process of this program.
type natsTarget struct{ self string }

func (natsTarget) name() string { return "nats" }

func (t natsTarget) start(ctx context.Context) (runningTarget, error) {
	p, err := startServer(ctx, os.Stderr, t.self, "serve-nats")
	if err != nil {
		return runningTarget{}, err
	}
	return runningTarget{dialect: nats{p.addr("client")}, kind: t.name(), addr: p.addr("client"), pids: []int{p.pid()}, stop: p.stop}, nil
}

// pxTarget is a cluster of one build of px: shards and a router, with SQLite storage in a temporary directory.
type pxTarget struct {
	label  string
	path   string
	shards int
	store  string         // directory to copy as the initial data; "" for none
	files  testcert.Files // TLS certificates; zero disables TLS
	public bool           // the router relays all client traffic
	logTo  *os.File
}

func (t pxTarget) name() string { return t.label }

func (t pxTarget) start(ctx context.Context) (r runningTarget, err error) {
	dir, err := os.MkdirTemp("", "yardstick-")
	if err != nil {
		return r, err
	}
	var list []*process
	var addrs []string
	r.stop = func() {
		for i := len(list) - 1; i >= 0; i-- {
			list[i].stop()
		}
		os.RemoveAll(dir)
	}
	defer func() {
		if err != nil {
			r.stop()
		}
	}()
	common := []string{"--data", filepath.Join(dir, "data"), "--gossip", "127.0.0.1:0", "--log-level", "warn"}
	var config *tls.Config
	if t.files != (testcert.Files{}) {
		common = append(common, "--tls-cert", t.files.Cert, "--tls-key", t.files.Key, "--tls-ca", t.files.CA)
		if config, err = tlsconn.Roots(t.files.CA); err != nil {
			return r, err
		}
	}
	if err := copyStore(t.store, filepath.Join(dir, "data")); err != nil {
		return r, err
	}
	for i := range t.shards {
		began := time.Now()
		p, err := startServer(ctx, t.logTo, t.path, append([]string{"shard", "--name", fmt.Sprintf("s%d", i+1)}, common...)...)
		if err != nil {
			return r, err
		}
		list = append(list, p)
		if i == 0 {
			r.shardAddr, r.shardReady = p.addr("client"), time.Since(began)
		}
		addrs = append(addrs, p.addr("client"))
		r.pids = append(r.pids, p.pid())
		r.shards = append(r.shards, p)
	}
	listen := []string{"router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"}
	if t.public {
		addr, err := freeAddr()
		if err != nil {
			return r, err
		}
		listen = []string{"router", "--listen", addr, "--public", addr, "--http", "127.0.0.1:0"}
	}
	router, err := startServer(ctx, t.logTo, t.path, append(listen, common...)...)
	if err != nil {
		return r, err
	}
	list = append(list, router)
	r.others = []int{router.pid()}
	r.data = filepath.Join(dir, "data")
	r.kind, r.addr = "px", router.addr("client")
	r.dialect = stress.NewPx([]string{r.addr}, config)
	return r, awaitAgreedTable(ctx, r.dialect, append(addrs, r.addr), t.shards)
}

// freeAddr returns a loopback address with an unused port.
func freeAddr() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// awaitAgreedTable waits until all nodes have the same partition table, with all shards in it. Rooms loaded earlier
// would move during the measurement.
func awaitAgreedTable(ctx context.Context, d stress.Dialect, addrs []string, shards int) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	ticket, err := d.Login(ctx, "yardstick")
	if err != nil {
		return err
	}
	for {
		tables := map[string]int{}
		for _, addr := range addrs {
			report, err := requestStatus(ctx, d, addr, ticket)
			if err != nil {
				return err
			}
			tables[report.Table]++
			if len(report.Members) > 1 && activeShards(report) != shards {
				tables["not all shards are active"]++
			}
		}
		if len(tables) == 1 {
			return nil
		}
		if ctxtime.Sleep(ctx, 50*time.Millisecond) != nil {
			return fmt.Errorf("the nodes do not agree on the partition table: %v", tables)
		}
	}
}

func requestStatus(ctx context.Context, d stress.Dialect, addr, ticket string) (comms.StatusReport, error) {
	nc, err := d.Connect(ctx, addr, "yardstick", ticket)
	if err != nil {
		return comms.StatusReport{}, err
	}
	conn := comms.NewClientConn(nc)
	defer conn.Close()
	return request[comms.StatusReport](conn, comms.Status{})
}

func activeShards(report comms.StatusReport) (n int) {
	for _, m := range report.Members {
		if m.Role == "shard" && m.State == "active" {
			n++
		}
	}
	return n
}

// request sends a command and waits for its response, an event of type E.
func request[E comms.Event](conn *comms.Conn, c comms.Command) (answer E, err error) {
	if err := conn.WriteCommand(c); err != nil {
		return answer, err
	}
	for {
		event, err := conn.ReadEvent()
		if err != nil {
			return answer, err
		}
		switch event := event.(type) {
		case E:
			return event, nil
		case comms.Error:
			return answer, &event
		case comms.Redirect:
			return answer, errors.New("redirected to another shard")
		}
	}
}

// connectReader connects a user to the target's shard.
func connectReader(b *bench, r runningTarget) (*comms.Conn, error) {
	ticket, err := r.dialect.Login(b.Context.Context, "reader")
	if err != nil {
		return nil, err
	}
	nc, err := r.dialect.Connect(b.Context.Context, r.shardAddr, "reader", ticket)
	if err != nil {
		return nil, err
	}
	return comms.NewClientConn(nc), nil
}

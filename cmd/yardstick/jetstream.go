package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	natsclient "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/ctxtime"
)

// Subject prefixes. Stream N stores what is published to "in.N.ROOM", and republishes it to "ROOM".
const (
	inputPrefix = "in."
	ackPrefix   = "ack."
)

// jetStreamOptions configures a server with "sync_interval: always". Like px, it syncs a message before it acknowledges
// and delivers it.
func jetStreamOptions(dir string) *server.Options {
	return &server.Options{JetStream: true, StoreDir: dir, SyncAlways: true}
}

// replicaOptions configures one of three clustered servers.
func replicaOptions(dir string, number int) *server.Options {
	var routes []string
	for i := range replicas {
		routes = append(routes, fmt.Sprint("nats://127.0.0.1:", machinePort(i)))
	}
	name := fmt.Sprint("n", number)
	opts := jetStreamOptions(filepath.Join(dir, name))
	opts.ServerName = name
	opts.Cluster = server.ClusterOpts{Name: "yardstick", Host: "127.0.0.1", Port: machinePort(number)}
	opts.Routes = server.RoutesFromStr(strings.Join(routes, ","))
	return opts
}

// singleJetStreamTarget is one NATS server with a stream for each room. A single server syncs each message of a stream
// separately, so it is fastest if the rooms can sync at the same time, as px's partitions do.
type singleJetStreamTarget struct{ self string }

func (singleJetStreamTarget) name() string { return "jetstream" }

func (t singleJetStreamTarget) start(ctx context.Context) (runningTarget, error) {
	dir, err := os.MkdirTemp("", "yardstick-")
	if err != nil {
		return runningTarget{}, err
	}
	p, err := startServer(ctx, os.Stderr, t.self, "serve-nats", "--store", dir)
	if err != nil {
		return runningTarget{}, errors.Join(err, os.RemoveAll(dir))
	}
	stop := func() {
		p.stop()
		os.RemoveAll(dir)
	}
	return runningTarget{dialect: newJetStream([]string{p.addr("client")}, streamPerRoom), pids: []int{p.pid()}, stop: stop}, nil
}

// jetStreamTarget is three NATS servers, with the rooms spread over a number of streams. Several streams cost more than
// one, because fewer messages share a sync.
type jetStreamTarget struct {
	self    string
	streams int
}

func (t jetStreamTarget) name() string {
	if t.streams == 1 {
		return "jetstream"
	}
	return fmt.Sprint("jetstream", t.streams)
}

func (t jetStreamTarget) start(ctx context.Context) (runningTarget, error) {
	r, servers, err := startReplicas(func(dir string, i int) (*process, error) {
		return startServer(ctx, os.Stderr, t.self, "serve-nats", "--store", dir, "--number", strconv.Itoa(i))
	})
	if err != nil {
		return r, err
	}
	var addrs []string
	for _, p := range servers {
		addrs = append(addrs, p.addr("client"))
	}
	r.dialect = newJetStream(addrs, t.streams)
	return r, nil
}

// jetStream is the stress.Dialect of a chat on plain JetStream. Senders request an acknowledgement, and readers
// subscribe to what the stream republishes after storing it. Nothing deduplicates retries or tracks a reader's position,
// so this is the cheapest such chat.
type jetStream struct {
	nats
	addrs   []string
	streams int
	leader  int               // index in addrs of the last stream's first leader
	places  map[string]string // server address by room
	inputs  map[string]string // by room: the subject that senders publish to
	senders map[string]bool   // those that have subscribed to their acknowledgements
}

// streamPerRoom is a number of streams that stands for the number of rooms.
const streamPerRoom = 0

func newJetStream(addrs []string, streams int) *jetStream {
	return &jetStream{
		addrs: addrs, streams: streams, places: map[string]string{}, inputs: map[string]string{}, senders: map[string]bool{},
	}
}

func (j *jetStream) Place(room string) string { return j.places[room] }

// Prepare creates the streams. It assigns each room to one server, so that a message reaches its readers over one route.
func (j *jetStream) Prepare(ctx context.Context, rooms []string) error {
	if j.streams == streamPerRoom {
		j.streams = len(rooms)
	}
	for i, room := range rooms {
		j.places[room] = j.addrs[i%len(j.addrs)]
		j.inputs[room] = fmt.Sprint(inputPrefix, i%j.streams, ".", room)
	}
	conn, err := natsclient.Connect(j.addrs[0])
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	for number := range j.streams {
		if err := j.createStream(ctx, js, number); err != nil {
			return err
		}
	}
	return nil
}

func (j *jetStream) createStream(ctx context.Context, js jetstream.JetStream, number int) error {
	subjects := fmt.Sprint(inputPrefix, number, ".*")
	config := jetstream.StreamConfig{
		Name: fmt.Sprint("chat", number), Subjects: []string{subjects}, Replicas: len(j.addrs),
		RePublish: &jetstream.RePublish{Source: subjects, Destination: "{{wildcard(1)}}"},
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for { // The servers may not have elected a leader yet.
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		stream, err := js.CreateStream(attempt, config)
		cancel()
		if err == nil && stream.CachedInfo().Cluster != nil {
			_, err = fmt.Sscanf(stream.CachedInfo().Cluster.Leader, "n%d", &j.leader)
		}
		if err == nil || ctxtime.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

func (j *jetStream) AppendSend(dst []byte, r *stress.Room, _, content []byte) []byte {
	sender, _, _ := bytes.Cut(content, []byte("."))
	if !j.senders[string(sender)] {
		j.senders[string(sender)] = true
		dst = fmt.Appendf(dst, "SUB %s%s a%[2]s\r\n", ackPrefix, sender)
	}
	return fmt.Appendf(dst, "PUB %s %s%s %d\r\n%s\r\n", j.inputs[r.Name], ackPrefix, sender, len(content), content)
}

func (j *jetStream) Next(b []byte, f *stress.Frame) (int, error) {
	n, err := j.nats.Next(b, f)
	if n == 0 || f.Kind != stress.Message || !bytes.HasPrefix(f.Room, []byte(ackPrefix)) {
		return n, err
	}
	if bytes.Contains(f.Content, []byte(`"error"`)) {
		return 0, fmt.Errorf("JetStream rejected a message: %s", f.Content)
	}
	f.Kind = stress.Other
	return n, nil
}

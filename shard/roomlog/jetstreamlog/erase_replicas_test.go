package jetstreamlog

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

func TestCheckReplicas(t *testing.T) {
	here := replica{Name: "n2", Active: time.Second}
	for name, c := range map[string]struct {
		replicas int // configured number
		others   []replica
		want     string // substring of the error; empty for success
	}{
		"one server alone":              {1, nil, ""},
		"all three":                     {3, []replica{here, here}, ""},
		"one stores something":          {3, []replica{here, {Name: "n3", Active: time.Millisecond, Lag: 3}}, ""},
		"one died before the election":  {3, []replica{here, {Name: "n3", Lag: 3}}, "server n3 is offline"},
		"one is away":                   {3, []replica{here, {Name: "n3", Offline: true}}, "server n3 is offline"},
		"one is silent":                 {3, []replica{here, {Name: "n3", Active: time.Minute, Lag: 500}}, "server n3 is offline"},
		"one has come back":             {3, []replica{here, {Name: "n3", Lag: 500}}, "server n3 is offline or has just restarted"},
		"one was removed for good":      {3, []replica{here}, "2 of the stream's 3"},
		"one more than before, for now": {3, []replica{here, here, here}, ""},
	} {
		var info streamInfo
		info.Config.Replicas, info.Cluster.Replicas = c.replicas, c.others
		info.Cluster.Leader = "n1"
		if err := info.checkReplicas(eraseMaxLag); (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || !errors.Is(err, roomlog.ErrRefused)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	var leaderless streamInfo // A follower reports neither silence nor lag.
	leaderless.Config.Replicas, leaderless.Cluster.Replicas = 3, []replica{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
	if err := leaderless.checkReplicas(eraseMaxLag); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("without a leader: got %v, want %v", err, roomlog.ErrRefused)
	}
}

// systemAccountConf is the system account configuration from resources/docs/clustering.md.
const systemAccountConf = `accounts { $SYS { users: [{ user: admin, password: "PASSWORD" }] } }`

// requestAsAdmin sends a request as the system user. It retries until there is a response, because servers drop such
// requests during a leader election.
func requestAsAdmin(t *testing.T, server *natstest.Server, subject, text string) string {
	t.Helper()
	admin, err := nats.Connect(server.URL(), nats.UserInfo("admin", "PASSWORD"))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for deadline := time.Now().Add(2 * time.Minute); ; {
		answer, err := admin.Request(subject, []byte(text), 5*time.Second)
		if err == nil {
			return string(answer.Data)
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: %s", subject, err)
		}
	}
}

// pendingErase is a replicated log with deleted but unerased text. One of its servers is down.
type pendingErase struct {
	*testing.T
	log         retryLog
	stays, goes [][]byte // texts that must remain, and that must be erased
	away        *natstest.Server
	here        []*natstest.Server
}

// deleteWithReplicaDown deletes messages, kills a server that stores them, and checks that Erase fails.
func deleteWithReplicaDown(t *testing.T, servers []*natstest.Server) *pendingErase {
	t.Helper()
	e := &pendingErase{T: t, log: mustOpen(t, Options{URL: natstest.URLs(servers), Cluster: "px", Partitions: membership.Partitions, Replicas: 3})}
	e.stays, e.goes = roomlogtest.WriteAndDelete(t, e.log, 7)
	info, err := e.log.fetchInfo(t.Context(), recordStream("px", 7), "", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range servers {
		if s.Config.Name == info.Cluster.Replicas[0].Name {
			e.away = s
		} else {
			e.here = append(e.here, s)
		}
	}
	e.away.Kill()
	for begun := time.Now(); time.Since(begun) < 2*followerTimeout; time.Sleep(100 * time.Millisecond) { // it takes a while to detect the failure
		if err := e.log.Erase(t.Context(), 7, 1); err == nil {
			t.Fatal("text is erased while a server is away")
		}
	}
	if has, err := e.log.HasUnerased(t.Context(), 7); err != nil || !has {
		t.Fatalf("HasUnerased = %t, %v; want true", has, err)
	}
	return e
}

// finish erases the texts, and waits until they are gone from the stream files of servers. It ignores the replication
// logs, which keep them for a few minutes.
func (e *pendingErase) finish(servers []*natstest.Server) {
	e.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	for {
		err := e.log.Erase(e.Context(), 7, 1)
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			e.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
	var dirs []string
	for _, s := range servers {
		dirs = append(dirs, filepath.Join(s.Config.Dir, "jetstream", "$G", "streams"))
	}
	for {
		n, example := roomlogtest.FindInFiles(e.T, e.goes, dirs...)
		if n == 0 {
			break
		}
		if time.Now().After(deadline) {
			e.Fatalf("%d of %d deleted texts are still there: %s", n, len(e.goes), example)
		}
		time.Sleep(100 * time.Millisecond)
	}
	if n, _ := roomlogtest.FindInFiles(e.T, e.stays, dirs...); n != len(e.stays) {
		e.Errorf("%d of %d other texts are there", n, len(e.stays))
	}
}

// Erasing only from the online replicas would leave the text on the offline one permanently.
func TestLongEraseWaitsForOfflineReplica(t *testing.T) {
	t.Parallel()
	testlevel.Long(t)
	servers := natstest.StartCluster(t, 3)
	e := deleteWithReplicaDown(t, servers)
	e.away.Start(t)
	e.finish(servers)
}

// A new leader reports no silence for a replica that it has never heard from. Only its lag would reveal that replica, but
// not in a young stream, and not to awaitReplicas, which ignores the lag to decide whether to keep waiting.
func TestLongDeadReplicaIsMissedAfterAnElection(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	e := deleteWithReplicaDown(t, natstest.StartCluster(t, 3))
	stream := recordStream("px", 7)
	before, err := e.log.awaitInfo(t.Context(), stream, "", 0)
	if err != nil {
		t.Fatal(err)
	}
	var after streamInfo
	testwait.Until(t, "another leader", func() bool {
		after, err = e.log.fetchInfo(t.Context(), stream, "", 0)
		if err == nil && after.Cluster.Leader == before.Cluster.Leader {
			e.log.nc.Request("$JS.API.STREAM.LEADER.STEPDOWN."+stream, nil, time.Second) //nolint:errcheck // it is repeated
		}
		return err == nil && after.Cluster.Leader != "" && after.Cluster.Leader != before.Cluster.Leader
	})
	if err := after.checkReplicas(math.MaxUint64); err == nil || !strings.Contains(err.Error(), e.away.Config.Name) {
		t.Errorf("got %v for the replicas %+v, want an error that names %s", err, after.Cluster.Replicas, e.away.Config.Name)
	}
}

// TestLongEraseSucceedsAfterReplicaIsReplaced follows the procedure in resources/docs/clustering.md.
func TestLongEraseSucceedsAfterReplicaIsReplaced(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	servers := natstest.StartCluster(t, 4)
	for _, s := range servers {
		s.Stop()
		s.Config.Conf = systemAccountConf
	}
	for _, s := range servers {
		s.Start(t)
	}
	e := deleteWithReplicaDown(t, servers)
	answer := requestAsAdmin(t, e.here[0], "$JS.API.SERVER.REMOVE", fmt.Sprintf(`{"peer":%q}`, e.away.Config.Name))
	if !strings.Contains(answer, `"success":true`) && !strings.Contains(answer, "not a member") { // an earlier attempt may have removed it
		t.Fatal(answer)
	}
	e.finish(e.here)
}

func TestSystemAccountDoesNotRequireClientCredentials(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{Conf: systemAccountConf})
	mustOpen(t, Options{URL: server.URL(), Cluster: "px", Partitions: 1})
	requestAsAdmin(t, server, "$SYS.REQ.SERVER.PING", "")
}

package systemtest

import (
	"crypto/ed25519"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestSoakOlderShardErasesWhatANewerOneHasKept rolls back to 0.10.0 with a streamed message, a blanked room, and read positions
// that are stored apart from a job title. It waits minutes for that shard's erasure.
func TestSoakOlderShardErasesWhatANewerOneHasKept(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	old, ctx := released.Px(t, "b0c49a9d"), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, server.URL())
	router := a.router()
	shard := a.start("shard", "--name", "s1")
	ada, personal := connectWithKey(t, "ada", newKey(t), router), comms.PersonalRoom("ada")
	drainEvents(ada)
	for _, room := range []string{"answers", "attic"} {
		must(ada.Create(ctx, room, ""))
		must(ada.Join(ctx, room, nil))
	}
	_, err := ada.Send(ctx, "answers", "yes, ada")
	must(err)
	streamed, err := ada.Send(ctx, "answers", adaPrefix)
	must(err)
	for n := range 20 {
		must(ada.Edit(ctx, "answers", streamed.Seq, adaPrefix+strings.Repeat(" word", n+1)+" ▉"))
	}
	shard.kill()
	log, err := jetstreamlog.Open(jetstreamlog.Options{URL: a.log, Cluster: "px", Partitions: membership.Partitions})
	must(err)
	defer log.Close()
	eraseFiles(t, nil, func() (roomlog.Log, error) {
		return jetstreamlog.Open(jetstreamlog.Options{URL: a.log, Cluster: "px", Partitions: membership.Partitions})
	})
	if out, _ := exec.Command("grep", "-rao", adaPrefix, server.Config.Dir).Output(); strings.Count(string(out), "\n") != 21 {
		t.Fatalf("after the erasure, the files have these versions, want 21:\n%s", out)
	}

	shard = a.start("shard", "--name", "s2")
	_, err = ada.Send(ctx, "attic", adaPrefix+" in the attic")
	must(err)
	must(ada.Leave(ctx, "attic"))
	must(ada.SetFact(ctx, "attic", comms.Fact{Key: comms.FactClosed, Value: "yes"}))
	await(t, "the blanking of the closed room", func() bool {
		records, err := log.Read(ctx, membership.Partition("attic"), "attic", 2, 1, 1<<20)
		return err == nil && records[0].Words() == comms.DeletedWords
	})
	position := comms.Fact{Key: comms.FactInbox + "answers", Value: "7"}
	must(ada.SetFact(ctx, personal, comms.Fact{Key: profiletext.JobKey, Value: "cook"}))
	must(ada.SetFact(ctx, personal, position))
	shard.signal(syscall.SIGTERM)
	await(t, "the release of the personal room", func() bool {
		owner, err := log.Owner(ctx, membership.Partition(personal))
		return err == nil && owner.Released
	})

	args := []string{"shard", "--name", "old", "--data", t.TempDir(), "--secret-file", a.secret, "--log", a.log}
	_, err = launch(t, exec.Command(old, append(args, "--gossip", "127.0.0.1:0", "--join", a.join[0])...))
	must(err)
	must(ada.Delete(ctx, "answers", streamed.Seq))
	if facts, err := ada.Facts(ctx, personal); err != nil || !slices.Contains(facts, position) {
		t.Errorf("after the rollback, the settings are %v, %v; want %v among them", facts, err, position)
	}
	checkErased(t, adaPrefix, true, server.Config.Dir)
}

// TestLongReadPositionsSurviveARollbackOfStoppedMachines covers the last machine to stop, which has no majority and
// therefore cannot release its partitions.
func TestLongReadPositionsSurviveARollbackOfStoppedMachines(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old, ctx := released.Px(t, "b0c49a9d"), t.Context()
	hosts, nodes := startThreeMachines(t)
	position := comms.Fact{Key: comms.FactInbox + "general", Value: "7"}
	keys := map[string]ed25519.PrivateKey{}
	for n := range 12 { // enough users for each shard to have some
		user := fmt.Sprint("user", n)
		keys[user] = newKey(t)
		session := connectWithKey(t, user, keys[user], hosts[0].addr)
		drainEvents(session)
		for _, fact := range []comms.Fact{{Key: profiletext.JobKey, Value: "cook"}, position} {
			if err := session.SetFact(ctx, comms.PersonalRoom(user), fact); err != nil {
				t.Fatal(err)
			}
		}
		session.Close()
	}
	for _, node := range nodes[:2] {
		node.signal(syscall.SIGTERM)
		<-node.exited
	}
	nodes[2].kill() // Without a majority, an orderly stop only waits for timeouts.

	var starting sync.WaitGroup
	for _, h := range hosts {
		h.binary = old
		starting.Go(func() { h.up() })
	}
	starting.Wait()
	for user, key := range keys {
		session := connectWithKey(t, user, key, hosts[0].addr)
		drainEvents(session)
		if facts, err := session.Facts(ctx, comms.PersonalRoom(user)); err != nil || !slices.Contains(facts, position) {
			t.Errorf("after the rollback, %s has the settings %v, %v; want %v among them", user, facts, err, position)
		}
	}
}

// TestLongReadPositionsSurviveARollbackAfterACrash covers a personal room that no client opens after the crash. It waits
// a minute for the shard's first scan.
func TestLongReadPositionsSurviveARollbackAfterACrash(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old, ctx := released.Px(t, "b0c49a9d"), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	a := newNATSCluster(t, natstest.Start(t, natstest.Config{}).URL())
	router, key, personal := a.router(), newKey(t), comms.PersonalRoom("ada")
	shard := a.start("shard", "--name", "s1")
	ada := connectWithKey(t, "ada", key, router)
	drainEvents(ada)
	position := comms.Fact{Key: comms.FactInbox + "general", Value: "7"}
	must(ada.SetFact(ctx, personal, comms.Fact{Key: profiletext.JobKey, Value: "cook"}))
	must(ada.SetFact(ctx, personal, position))
	ada.Close()
	shard.kill()

	shard = a.start("shard", "--name", "s2")
	log, err := jetstreamlog.Open(jetstreamlog.Options{URL: a.log, Cluster: "px", Partitions: membership.Partitions})
	must(err)
	defer log.Close()
	testwait.Within(t, "the takeover of the personal room", 5*time.Minute, func() bool {
		owner, err := log.Owner(ctx, membership.Partition(personal))
		return err == nil && owner.Name == "s2"
	})
	shard.signal(syscall.SIGTERM)
	<-shard.exited

	args := []string{"shard", "--name", "old", "--data", t.TempDir(), "--secret-file", a.secret, "--log", a.log}
	_, err = launch(t, exec.Command(old, append(args, "--gossip", "127.0.0.1:0", "--join", a.join[0])...))
	must(err)
	ada = connectWithKey(t, "ada", key, router)
	drainEvents(ada)
	if facts, err := ada.Facts(ctx, personal); err != nil || !slices.Contains(facts, position) {
		t.Errorf("after the rollback, the settings are %v, %v; want %v among them", facts, err, position)
	}
}

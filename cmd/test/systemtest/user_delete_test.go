package systemtest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// TestDeletedUserIsErasedFromAllFiles looks for texts, keys and device names. Ada requests the deletion, and an operator
// performs it. In the soak test the shards erase the files themselves, which takes minutes.
func TestDeletedUserIsErasedFromAllFiles(t *testing.T) {
	testDeletedUserIsErasedFromAllFiles(t, false)
}

func TestSoakDeletedUserIsErasedFromAllFiles(t *testing.T) {
	testlevel.Soak(t)
	testDeletedUserIsErasedFromAllFiles(t, true)
}

// The user's session ends after the first step of the deletion. The later steps read every stream, and the frozen machine
// leads some.
func TestLongUserDeleteOutlastsAFrozenMachine(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	ada := connectWithKey(t, "ada", newKey(t), hosts[0].addr)
	deletion, _, err := spawn(t, hosts[0].command("user", "delete", "--yes", "ada"))
	if err != nil {
		t.Fatal(err)
	}
	awaitEvent(t, ada, func(e client.RouterLink) bool { return e.Err != nil })
	nodes[2].signal(syscall.SIGSTOP)
	defer nodes[2].kill()
	<-deletion.exited
	if !deletion.cmd.ProcessState.Success() && !strings.Contains(deletion.log(), "repeat this command") {
		t.Errorf("got %q, want success or the advice to repeat the command", deletion.log())
	}
}

func testDeletedUserIsErasedFromAllFiles(t *testing.T, byShards bool) {
	t.Run("SQLite", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
		key := deleteAda(t, router.addr("client"), "--data", dir)
		if !byShards {
			eraseFiles(t, []*process{shard, router}, func() (roomlog.Log, error) {
				return sqlitelog.Open(dir, sqlitelog.Options{})
			})
		}
		checkErased(t, key, byShards, dir)
	})
	t.Run("NATS", func(t *testing.T) {
		t.Parallel()
		server := natstest.Start(t, natstest.Config{})
		a := newNATSCluster(t, server.URL())
		shard := a.start("shard", "--name", "s1")
		router := a.start("router", "--listen", "127.0.0.1:0", "--http", "")
		key := deleteAda(t, router.addr("client"), "--secret-file", a.secret, "--store", a.log)
		if !byShards {
			eraseFiles(t, []*process{shard, router}, func() (roomlog.Log, error) {
				return jetstreamlog.Open(jetstreamlog.Options{
					Sync: roomlog.SyncNormal,
					URL:  a.log, Cluster: "px", Partitions: membership.Partitions,
					TimeoutFactor: natstest.TimeoutFactor,
				})
			})
		}
		checkErased(t, key, byShards, server.Config.Dir, filepath.Dir(t.TempDir())) // The second holds all of the test's directories.
	})
}

// adaPrefix is the prefix of all of Ada's texts and of her device name.
const adaPrefix = "secret-of-ada"

// deleteAda has Ada create every kind of stored data, and deletes her account. The flags select the secret and the
// storage. It returns her public key.
func deleteAda(t *testing.T, router string, secret ...string) (key string) {
	t.Helper()
	own := newKey(t)
	bob := connectWithKey(t, "bob", newKey(t), router)
	drainEvents(bob)
	ada, err := client.Connect(testContext(t), client.Options{Routers: []string{router}, User: "ada", Key: own, Claim: true, Device: adaPrefix + "-laptop"})
	if err != nil {
		t.Fatal(err)
	}
	defer ada.Close()
	drainEvents(ada)
	ctx, alone, board := t.Context(), comms.Conversation("ada", "bob"), comms.NewPrivateRoom("board")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(ada.Create(ctx, "garden", adaPrefix+" description"))
	must(ada.Create(ctx, board, adaPrefix+" board"))
	for _, room := range []string{"garden", alone, board} {
		must(ada.Join(ctx, room, nil))
		said, err := ada.Send(ctx, room, adaPrefix+" text in "+room)
		must(err)
		must(ada.Rewrite(ctx, room, said.Seq, adaPrefix+" edited"))
		file, err := ada.Upload(ctx, client.Upload{Room: room, Name: adaPrefix + " name", Content: strings.NewReader(adaPrefix + " file")})
		must(err)
		_, err = ada.PostRecord(file)
		must(err)
		_, err = ada.SendRecord(ctx, client.Pending{Room: room, Content: adaPrefix + " comment", AfterFile: file.ID})
		must(err)
	}
	must(bob.Join(ctx, "garden", nil))
	answer, err := bob.Send(ctx, "garden", "ada #2: yes, ada")
	must(err)
	must(ada.SetFact(ctx, "garden", comms.Reaction{Seq: answer.Seq, Emoji: "👍"}.Fact()))
	_, err = ada.PostTopic("garden", adaPrefix+" topic")
	must(err)
	_, err = ada.Send(ctx, "garden", adaPrefix+" after the topic")
	must(err)
	must(ada.Invite(ctx, "bob", alone))
	must(ada.SetFact(ctx, comms.PersonalRoom("ada"), comms.Fact{Key: comms.FactVisit, Value: adaPrefix + " draft"}))
	user := func(want string, args ...string) {
		t.Helper()
		if out, errs, code := px(append([]string{"user", "--router", router}, args...)...); code != 0 || !strings.Contains(out, want) {
			t.Errorf("px user %s: %d, %s%s", args, code, out, errs)
		}
	}
	must(ada.ChangeName(ctx, comms.ChangeName{User: "ada", Do: comms.LeaveName}))
	user("ada  1 device, deletion requested 20", append(secret, "list")...)
	user("deleted ada;", append(secret, "delete", "ada")...)
	user("deleted ada;", append(secret, "delete", "ada")...) // a retry, as after an interruption
	await(t, "the end of ada's session", func() bool { return ada.Join(ctx, "tea", nil) != nil })
	if _, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: "ada", Key: own}); err == nil || !strings.Contains(err.Error(), "its name cannot be reused") {
		t.Errorf("ada comes again: %v", err)
	}
	page, err := bob.History(ctx, comms.History{Room: "garden", From: answer.Seq, Limit: 1})
	if err != nil || page.Records[0].Content != "ada #2: yes, ada" || len(page.Records[0].Fields.Reactions()) > 0 {
		t.Errorf("of bob's answer, there is %+v, %v", page.Records, err)
	}
	facts, err := bob.Facts(ctx, "garden")
	if err != nil || len(facts) > 0 {
		t.Errorf("#garden has %v, %v", facts, err)
	}
	return comms.PublicKey(own)
}

// eraseFiles stops the processes and erases deleted data, as a shard does once its rooms are idle.
func eraseFiles(t *testing.T, members []*process, open func() (roomlog.Log, error)) {
	t.Helper()
	log, err := open()
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	await(t, "the removal of the uploaded files", func() bool {
		keys, err := roomlog.Files(log).List(t.Context(), "")
		return err == nil && len(keys) == 0
	})
	for _, p := range members {
		p.kill()
	}
	for partition := range membership.Partitions {
		has, err := log.HasUnerased(t.Context(), partition)
		if err == nil && has {
			var own roomlog.Owner
			if own, err = log.Owner(t.Context(), partition); err == nil {
				own, err = log.Acquire(t.Context(), partition, own, roomlog.Owner{Name: "test", Boot: "test"})
			}
			if err == nil {
				err = log.Erase(t.Context(), partition, own.Epoch)
			}
		}
		if err != nil {
			t.Fatalf("partition %d: %v", partition, err)
		}
	}
}

// checkErased checks that no file in the directories contains Ada's data, and may wait for that. It searches with
// grep, because a process that closes an SQLite file loses its locks on it.
func checkErased(t *testing.T, key string, wait bool, dirs ...string) {
	t.Helper()
	if out, err := exec.Command("grep", append([]string{"-raF", "yes, ada"}, dirs...)...).Output(); err != nil || len(out) == 0 {
		t.Errorf("bob's answer is not there: %v", err)
	}
	for deadline := time.Now().Add(10 * time.Minute); ; sleep(t.Context(), 10*time.Second) {
		left, _ := exec.Command("grep", append([]string{"-raoE", adaPrefix + "[a-z -]*|" + key}, dirs...)...).Output()
		if len(left) == 0 {
			return
		}
		if !wait || time.Now().After(deadline) {
			t.Errorf("this is still there:\n%s", left)
			return
		}
	}
}

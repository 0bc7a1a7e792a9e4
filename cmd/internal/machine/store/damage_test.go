package store

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
)

const testStream = "rooms"

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fillStore returns the data directory of a stopped standalone server, whose stream has files of 32 kB if small is set.
func fillStore(t testing.TB, messages, size int, small bool) string {
	t.Helper()
	return fillStream(t, testStream, messages, size, small)
}

// fillStream is fillStore for any stream. It finally deletes the given sequences.
func fillStream(t testing.TB, stream string, messages, size int, small bool, deleted ...uint64) string {
	t.Helper()
	dir := t.TempDir()
	s := &Store{log: &serverLog{logger: slog.New(slog.DiscardHandler)}}
	var err error
	s.server, err = server.NewServer(&server.Options{
		DontListen: true, NoSigs: true, JetStream: true, StoreDir: filepath.Join(dir, subdirectory),
	})
	check(t, err)
	check(t, s.start())
	defer s.shutdown()
	config := server.StreamConfig{Name: stream, Subjects: []string{"room"}, Storage: server.FileStorage}
	if small {
		config.MaxBytes = 100_000
	}
	check(t, request(t.Context(), s.rooms, fmt.Sprintf(server.JSApiStreamCreateT, stream), config, &server.ApiResponse{}))
	for i := 1; i <= messages; i++ {
		text := fmt.Appendf(nil, "message-%0*d", size, i)
		if i%1000 != 0 && i != messages {
			check(t, s.rooms.Publish("room", text))
			continue
		}
		_, err := s.rooms.RequestWithContext(t.Context(), "room", text)
		check(t, err)
	}
	for _, seq := range deleted {
		deletion := server.JSApiMsgDeleteRequest{Seq: seq, NoErase: true}
		check(t, request(t.Context(), s.rooms, fmt.Sprintf(server.JSApiMsgDeleteT, stream), deletion, &server.ApiResponse{}))
	}
	return dir
}

const testMessages = 80

// smallStore returns a data directory with three message files.
func smallStore(t *testing.T) (dir string, file func(n int) string) {
	t.Helper()
	dir = fillStore(t, testMessages, 1000, true)
	file = func(n int) string {
		return filepath.Join(messagesDir(filepath.Join(dir, subdirectory), testStream), fmt.Sprint(n, ".blk"))
	}
	_, err := os.Stat(file(3))
	check(t, err)
	return dir, file
}

func edit(t *testing.T, path string, change func([]byte) []byte) {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	check(t, os.WriteFile(path, change(data), 0o600))
}

// damages lists ways to damage a message file.
var damages = map[string]func(t *testing.T, path string){
	"bit": func(t *testing.T, path string) {
		edit(t, path, func(data []byte) []byte {
			data[bytes.LastIndex(data[:len(data)/2], []byte("message-"))] ^= 1
			return data
		})
	},
	// With an index, NATS trusts a record's sequence before its checksum, and fills the gap until memory runs out.
	"sequence": func(t *testing.T, path string) {
		edit(t, path, func(data []byte) []byte {
			const timeAndSubjectLength = 8 + 2
			end := bytes.LastIndex(data[:len(data)/2], []byte("roommessage-")) - timeAndSubjectLength
			data[end-2] ^= 1 // adds 1<<48
			return data
		})
	},
	"sectors": func(t *testing.T, path string) {
		edit(t, path, func(data []byte) []byte {
			clear(data[2048:4096])
			return data
		})
	},
	"truncated": func(t *testing.T, path string) { check(t, os.Truncate(path, 3000)) },
	"emptied":   func(t *testing.T, path string) { check(t, os.Truncate(path, 0)) },
	"deleted":   func(t *testing.T, path string) { check(t, os.Remove(path)) },
}

// runCheck returns "damaged", "suspect" or "intact".
func runCheck(t *testing.T, dir string) string {
	t.Helper()
	var warned atomic.Bool
	c := &Check{Dir: dir, OnDamage: func(string) { warned.Store(true) }}
	found, err := c.Run(t.Context())
	if isDamage(err) || warned.Load() {
		return "damaged"
	}
	check(t, err)
	if c.Percent() != 100 {
		t.Errorf("the check ended at %d%%", c.Percent())
	}
	if slices.Contains(found.Suspects, testStream) {
		return "suspect"
	}
	if got := found.Counts[testStream]; got.Last != testMessages || got.Absent != 0 {
		t.Errorf("an intact stream has the count %+v", got)
	}
	return "intact"
}

// crash leaves what a killed server would: an inventory of a running store.
func crash(t *testing.T, dir, _ string) {
	t.Helper()
	check(t, OpenInventory(dir).Update(nil))
}

func TestCheckProvesDamageAfterAnOrderlyStop(t *testing.T) {
	for name, damage := range damages {
		for _, n := range []int{1, 3} {
			t.Run(fmt.Sprint(name, " ", n), func(t *testing.T) {
				t.Parallel()
				dir, file := smallStore(t)
				check(t, OpenInventory(dir).Close(nil))
				damage(t, file(n))
				if got := runCheck(t, dir); got != "damaged" {
					t.Errorf("got %s, want damaged", got)
				}
			})
		}
	}
}

func TestCheckSuspectsDamageAfterACrashUntilItIsCleared(t *testing.T) {
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, file := smallStore(t)
			crash(t, dir, file(1))
			damage(t, file(1))
			for start := 1; start <= 2; start++ { // The first check has truncated the file.
				if got := runCheck(t, dir); got != "suspect" {
					t.Errorf("start %d: got %s, want suspect", start, got)
				}
				check(t, OpenInventory(dir).Close([]string{testStream}))
			}
		})
	}
}

func TestCheckAcceptsIntactStores(t *testing.T) {
	for name, prepare := range map[string]func(t *testing.T, dir, newest string){
		"stopped":           func(t *testing.T, dir, _ string) { check(t, OpenInventory(dir).Close(nil)) },
		"without inventory": func(*testing.T, string, string) {},
		"crashed":           crash,
		"torn write": func(t *testing.T, dir, newest string) {
			crash(t, dir, newest)
			edit(t, newest, func(data []byte) []byte { return append(data, data[:500]...) })
		},
		"damaged inventory": func(t *testing.T, dir, _ string) {
			check(t, machine.WriteFile(filepath.Join(dir, subdirectory), inventoryFile, "\x00\x00"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, file := smallStore(t)
			prepare(t, dir, file(3))
			for start := 1; start <= 2; start++ {
				if got := runCheck(t, dir); got != "intact" {
					t.Errorf("start %d: got %s, want intact", start, got)
				}
			}
		})
	}
}

func TestNewFilesAreLeftoversOnlyIfTheStoreHasNotRun(t *testing.T) {
	for name, since := range map[string]func(t *testing.T, dir, newest string){
		"not started":             func(*testing.T, string, string) {},
		"crashed":                 crash,
		"crashed after the check": func(t *testing.T, dir, _ string) { runCheck(t, dir) },
		"run by a release without inventory": func(t *testing.T, _, newest string) {
			edit(t, newest, func(data []byte) []byte { return append(data, data...) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, file := smallStore(t)
			check(t, OpenInventory(dir).Close(nil))
			check(t, CheckLeftovers(dir))
			since(t, dir, file(3))
			check(t, os.Link(file(1), file(4)))
			_, err := listReplicas(dir) // An export begins with this.
			if want := name == "not started"; (err != nil) != want {
				t.Errorf("got %v, want an error: %t", err, want)
			}
		})
	}
}

func TestTornRecordBelowTheInventorysSizeIsNoProof(t *testing.T) {
	dir, file := smallStore(t)
	edit(t, file(3), func(data []byte) []byte { return append(data, data[:500]...) })
	crash(t, dir, "")
	if got := runCheck(t, dir); got != "suspect" {
		t.Errorf("got %s, want suspect", got)
	}
}

func TestNATSRebuildsItsIndexOnlyAfterACrash(t *testing.T) {
	for _, crashed := range []bool{false, true} {
		dir, file := smallStore(t)
		check(t, OpenInventory(dir).Close(nil))
		if crashed {
			crash(t, dir, "")
		}
		runCheck(t, dir)
		if _, err := os.Stat(filepath.Join(filepath.Dir(file(1)), indexFile)); (err != nil) != crashed {
			t.Errorf("crashed is %v, and looking for the index returned %v", crashed, err)
		}
	}
}

func TestCheckProvesAWrongChecksumWithoutAnInventory(t *testing.T) {
	dir, file := smallStore(t)
	damages["bit"](t, file(2))
	if got := runCheck(t, dir); got != "damaged" {
		t.Errorf("got %s, want damaged", got)
	}
}

func TestFilesThatAnOlderReleaseHasDeletedAreNoProof(t *testing.T) {
	dir, file := smallStore(t)
	check(t, os.Rename(file(3), file(3)+".later"))
	check(t, OpenInventory(dir).Close(nil))
	check(t, os.Rename(file(3)+".later", file(3)))
	check(t, os.Remove(file(1)))
	if got := runCheck(t, dir); got != "suspect" {
		t.Errorf("got %s, want suspect", got)
	}
}

func TestScrubFindsDamageThatNobodyReads(t *testing.T) {
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, file := smallStore(t)
			s := NewScrubber(dir, func() machine.Counts { return machine.Counts{testStream: {Last: testMessages, Current: true}} })
			check(t, s.Pass(t.Context()))
			damage(t, file(2))
			if !isDamage(s.Pass(t.Context())) {
				t.Error("the second pass found no damage")
			}
		})
	}
}

func TestScrubToleratesWritesAndDeletions(t *testing.T) {
	dir, file := smallStore(t)
	whole, err := os.ReadFile(file(3))
	check(t, err)
	check(t, os.Truncate(file(3), int64(len(whole)-10)))
	calls := 0
	s := NewScrubber(dir, func() machine.Counts {
		c := machine.Count{Last: testMessages, Current: true}
		switch calls++; {
		case calls == 2: // A deletion begins just after the count.
			check(t, os.Remove(file(1)))
		case calls > 2: // Both the deletion and the write have ended.
			c.Absent = testMessages / 2
			check(t, os.WriteFile(file(3), whole, 0o600))
		}
		return machine.Counts{testStream: c}
	})
	check(t, s.Pass(t.Context()))
}

func TestScratchServerInspectsEachFileOnItsOwn(t *testing.T) {
	dir, _ := smallStore(t)
	v := verifier{storeDir: filepath.Join(dir, subdirectory)}
	defer func() { check(t, v.close()) }()
	for range 10 {
		var messages uint64
		for _, name := range []string{"1.blk", "2.blk", "3.blk"} {
			found, err := v.verify(t.Context(), testStream, name, verifiedFile{})
			check(t, err)
			messages += found.Messages
		}
		if messages != testMessages {
			t.Fatalf("got %d messages, want %d", messages, testMessages)
		}
	}
}

func TestScrubRest(t *testing.T) {
	for _, c := range []struct {
		paced    time.Duration
		failures int
		want     time.Duration
	}{
		{0, 0, minScrubRest},
		{time.Minute, 0, 10 * time.Minute},
		{10 * time.Hour, 0, maxScrubRest},
		{time.Hour, 1, minScrubRest},
		{time.Hour, 3, 4 * minScrubRest},
		{time.Hour, 1000, 10 * time.Hour},
	} {
		s := Scrubber{paced: c.paced, failures: c.failures}
		if got := s.Rest(); got != c.want {
			t.Errorf("a pass of %s, %d failures: got %s, want %s", c.paced, c.failures, got, c.want)
		}
	}
}

func TestStallDoesNotPostponeTheNextScrub(t *testing.T) {
	dir := t.TempDir()
	check(t, os.MkdirAll(messagesDir(filepath.Join(dir, subdirectory), testStream), 0o700))
	synctest.Test(t, func(t *testing.T) {
		s := NewScrubber(dir, func() machine.Counts {
			time.Sleep(time.Hour)
			return machine.Counts{testStream: {Current: true}}
		})
		check(t, s.Pass(t.Context()))
		if got := s.Rest(); got != minScrubRest || s.failures != 0 {
			t.Errorf("got %s after %d failures, want %s after none", got, s.failures, minScrubRest)
		}
	})
}

func TestWarningsThatQuoteThePeerAreNoProof(t *testing.T) {
	log := &serverLog{logger: slog.New(slog.DiscardHandler), onDamage: func(reason string) { t.Errorf("damage: %s", reason) }}
	log.Errorf("10.0.0.9:4711 - rid:7 - TLS route handshake error: %s", "CN=RAFT [a - b] Snapshot corrupt")
}

func BenchmarkCheck(b *testing.B) {
	for name, data := range map[string]struct{ messages, size int }{"1M messages": {1_000_000, 150}, "256 MB of files": {1000, 256 << 10}} {
		b.Run(name, func(b *testing.B) {
			c := &Check{Dir: fillStore(b, data.messages, data.size, false), OnDamage: func(reason string) { b.Error(reason) }}
			for b.Loop() {
				_, err := c.Run(b.Context())
				check(b, err)
			}
		})
	}
}

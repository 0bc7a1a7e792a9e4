package roomlogtest

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"positivity-exchange/shard/roomlog"
)

// Implementation is a room log under test.
type Implementation struct {
	// Open opens the log that spec names.
	Open func(spec string) (roomlog.Log, error)
	// Fresh returns the spec of an unused log.
	Fresh func(t *testing.T) (spec string)
	// Processes is true if several processes can open one spec.
	Processes bool
	// Locks is true if a process suspended inside a transaction blocks its successor, which must then kill it
	// (roomlog.Forcer).
	Locks bool
	// Share is a divisor for the number of takeovers and random runs, for logs on which those are expensive. 0 means
	// 1.
	Share int

	long bool // set by TestLong
}

// writerEnv is the environment variable that passes the spec to a writer process.
const writerEnv = "ROOMLOGTEST_WRITER"

// Main runs the tests, or the writer if a test started this process.
func Main(m *testing.M, impl Implementation) {
	if spec := os.Getenv(writerEnv); spec != "" {
		if err := runWriter(impl, spec); err != nil {
			fmt.Println("error", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

// Test runs the whole suite.
func Test(t *testing.T, impl Implementation) {
	t.Run("AppendReadAndList", func(t *testing.T) { testAppendReadAndList(t, impl) })
	t.Run("OneWriter", func(t *testing.T) { testOneWriter(t, impl) })
	t.Run("BatchIsAllOrNothing", func(t *testing.T) { testAllOrNothing(t, impl) })
	t.Run("UnknownKindsAreKept", func(t *testing.T) { testUnknownKinds(t, impl) })
	t.Run("PrivateRooms", func(t *testing.T) { testPrivateRooms(t, impl) })
	t.Run("Facts", func(t *testing.T) { testFacts(t, impl) })
	t.Run("ManyFacts", func(t *testing.T) { testManyFacts(t, impl) })
	t.Run("EditsAndDeletions", func(t *testing.T) { testChanges(t, impl) })
	t.Run("ImportedChangesNeedNoErasure", func(t *testing.T) { testImportedChanges(t, impl) })
	t.Run("Truncation", func(t *testing.T) { testTruncation(t, impl) })
	t.Run("ClosedRooms", func(t *testing.T) { testClosedRooms(t, impl) })
	t.Run("ClosedPersonalRoom", func(t *testing.T) { testClosedPersonalRoom(t, impl) })
	t.Run("Versions", func(t *testing.T) { testVersions(t, impl) })
	t.Run("RacingAcquires", func(t *testing.T) { testRacingAcquires(t, impl) })
	t.Run("Registry", func(t *testing.T) { testRegistry(t, impl) })
	t.Run("Renew", func(t *testing.T) { testRenew(t, impl) })
	t.Run("RoomPaging", func(t *testing.T) { testRoomPaging(t, impl) })
	t.Run("AgainstModel", func(t *testing.T) { testAgainstModel(t, impl) })
	t.Run("Reopen", func(t *testing.T) { testReopen(t, impl) })
	if impl.Processes {
		t.Run("Takeovers", func(t *testing.T) { testTakeovers(t, impl) })
		t.Run("KilledWhileTruncating", func(t *testing.T) { testKilledWhileTruncating(t, impl) })
	}
}

// TestLong runs the parts of the suite that have a size, at their full size. The caller is a long test.
func TestLong(t *testing.T, impl Implementation) {
	impl.long = true
	t.Run("AgainstModel", func(t *testing.T) { testAgainstModel(t, impl) })
	if impl.Processes {
		t.Run("Takeovers", func(t *testing.T) { testTakeovers(t, impl) })
		t.Run("KilledWhileTruncating", func(t *testing.T) { testKilledWhileTruncating(t, impl) })
	}
}

// open opens the log that spec names, until the test ends.
func open(t *testing.T, impl Implementation, spec string) roomlog.Log {
	t.Helper()
	l, err := impl.Open(spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// message returns a message record that is fully determined by the arguments, so that it can be compared.
func message(room string, seq uint64, content string) roomlog.Record {
	return roomlog.Record{Room: room, Seq: seq, Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprintf("%s-%d", content, seq), Time: int64(seq), Content: content}
}

// creation returns the record that creates a room.
func creation(room, description string) roomlog.Record {
	return roomlog.Record{Room: room, Kind: roomlog.KindCreated, User: "ada", Content: description}
}

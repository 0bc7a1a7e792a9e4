package systemtest

import (
	testflag "flag"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/resources/contain/containtest"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// root is the repository root, relative to this package.
const root = "../../.."

// The exit codes of px. Scripts depend on these values.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitInterrupted = 130
)

// binaryPath is px, built once without the race detector. Tests call pxBinary instead.
var binaryPath string

// pxBinary returns the path of px, and makes the cached test result depend on its source. The go command does not
// notice what a child process reads, but it records the directories that the tests list, with the size and
// modification time of each entry. It only does so during m.Run, so TestMain cannot list them.
var pxBinary = sync.OnceValue(func() string {
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != root && strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "cached test results may miss changes to px:", err)
	}
	return binaryPath
})

// commandTimeout is the request timeout of commands in tests. It exceeds any delay of a busy machine, so that a
// command that hangs can be told from a slow one.
const commandTimeout = time.Minute

// TestMain builds px for all tests. The tests mostly wait for processes, so more run in parallel than there are CPUs.
// Tests that measure time are not parallel. Commands that take seconds to time out are started before t.Parallel, so
// that they wait without occupying a slot.
//
// Unless system tests are enabled or -run selects others, only one end-to-end test runs.
func TestMain(m *testing.M) {
	natstest.Main()
	runBroadcasterIfAsked()
	// Servers inherit the timer slack. Otherwise each would re-execute itself to set it.
	service.RelaxTimers()
	testflag.Set("test.parallel", fmt.Sprint(6*runtime.NumCPU())) //nolint:errcheck // the value is valid; the command line is parsed later and overrides it
	if !testlevel.SystemEnabled() {
		testflag.Set("test.run", "^TestChatSurvivesAJoinAndAKill$") //nolint:errcheck // as above
	}
	// The developer's own PX_ variables must not reach the tested processes.
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PX_") {
			os.Unsetenv(name)
		}
	}
	os.Setenv("PX_REQUEST_TIMEOUT", commandTimeout.String())
	if signal.Ignored(syscall.SIGHUP) { // as under nohup; px would inherit that
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	dir, err := os.MkdirTemp("", "px-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	// Commands must neither read nor change the developer's keys and known clusters.
	os.Setenv("XDG_STATE_HOME", filepath.Join(dir, "state"))
	binaryPath = filepath.Join(dir, "px")
	code := 1
	if err := containtest.Build(binaryPath); err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		code = containtest.ExitCode(dir, m.Run())
	}
	os.RemoveAll(dir)
	os.Exit(code)
}

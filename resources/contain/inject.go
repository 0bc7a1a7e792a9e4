package contain

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
)

// testReport is the file in which a px that was built by containtest.Build records an unexpected panic. It is in
// the binary's directory. Only the linker sets the name.
var testReport string

var isTest = testReport != "" || isRunByGoTest(os.Args)

// isRunByGoTest replaces testing.Testing, which would link the package testing into px and every bot. The first
// argument that go test passes is always one of its own flags. px rejects such a flag, so it cannot enable Inject there.
func isRunByGoTest(args []string) bool {
	return len(args) > 1 && strings.HasPrefix(args[1], "-test.")
}

// injected is the value of a panic that a test has asked for.
type injected string

// Inject lets tests break a named point in the code: it panics if text contains "panic-in-" followed by that name. In
// a px that was not built for tests, it does nothing.
func Inject[Text string | []byte](point string, text Text) {
	if isTest {
		inject(point, text)
	}
}

func inject[Text string | []byte](point string, text Text) {
	var isMarked bool
	switch text := any(text).(type) { // A conversion would allocate, and tests count allocations.
	case string:
		isMarked = strings.Contains(text, "panic-in-"+point)
	case []byte:
		isMarked = bytes.Contains(text, []byte("panic-in-"+point))
	}
	if isMarked {
		panic(injected(point))
	}
}

func failTestUnlessInjected(value any) {
	if _, isInjected := value.(injected); !isTest || isInjected {
		return
	}
	fmt.Fprintln(os.Stderr, "unexpected panic in a test:", value)
	if testReport != "" { // Many tests tolerate the end of a process.
		binary, _ := os.Executable() // Without /proc, the report goes to the working directory.
		path := filepath.Join(filepath.Dir(binary), testReport)
		os.WriteFile(path, fmt.Appendf(nil, "%v\n%s", value, debug.Stack()), 0o600) //nolint:errcheck // The crash remains.
	}
	crash(value)
}

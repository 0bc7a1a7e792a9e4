// Command testreport lets .ci/run list the tests that failed, and those that no step ran.
//
// With -record FILE, it reads the output of go test -json, prints what go test prints without -json, and appends the
// outcome of each test to FILE. It exits with status 1 if a package failed. With -skipped FILE, it prints the tests
// that were skipped in every recorded run, with the reason. With -require-programs, it then exits with status 1 if a
// reason is a missing program. With -failed FILE, it prints the failed tests with the first lines of their messages.
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// event is a line of go test -json. In the record, Output is the reason for a skip or a failure.
type event struct {
	Action, Package, Test, Output string
}

var (
	errFailed         = errors.New("tests failed")
	errMissingProgram = errors.New("tests were skipped because a program is missing; run .ci/install, or add the program there")
)

func main() {
	record := flag.String("record", "", "append the outcomes of the tests on standard input to `FILE`")
	skipped := flag.String("skipped", "", "print the tests in `FILE` that never ran")
	failed := flag.String("failed", "", "print the tests in `FILE` that failed")
	verbose := flag.Bool("v", false, "also print the output of passing tests")
	requirePrograms := flag.Bool("require-programs", false, "with -skipped, fail if a test lacked a program")
	flag.Parse()
	if err := run(*record, *skipped, *failed, *verbose, *requirePrograms); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(record, skipped, failed string, verbose, requirePrograms bool) error {
	if record == "" {
		file, err := os.Open(cmp.Or(failed, skipped))
		if err != nil {
			return err
		}
		defer file.Close()
		if failed != "" {
			return printFailed(file, os.Stdout)
		}
		return printSkipped(file, os.Stdout, requirePrograms)
	}
	file, err := os.OpenFile(record, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(report(os.Stdin, os.Stdout, file, verbose), file.Close())
}

// progress matches the lines that only go test -v prints.
var progress = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME) |PASS\n)`)

// report prints the output of each package when the package ends, without that of its passed and skipped tests. A test
// that crashed or timed out has no outcome, so its output is printed.
func report(in io.Reader, out, record io.Writer, verbose bool) (result error) {
	held := map[string][]event{} // by package
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(out, lines.Text())
			continue
		}
		switch {
		case e.Action == "build-output", e.Action == "output" && verbose:
			fmt.Fprint(out, e.Output)
		case e.Action == "fail":
			result = errFailed
		}
		switch {
		case e.Action == "output" && !progress.MatchString(e.Output):
			held[e.Package] = append(held[e.Package], e)
		case e.Action != "pass" && e.Action != "skip" && e.Action != "fail":
		case e.Test == "":
			for _, line := range held[e.Package] {
				if !verbose && e.Action != "skip" {
					fmt.Fprint(out, line.Output)
				}
			}
			delete(held, e.Package)
		default:
			switch e.Action {
			case "skip":
				e.Output = lastMessage(held[e.Package], e.Test)
			case "fail":
				e.Output = headlines(held[e.Package], e.Test)
			}
			if err := json.NewEncoder(record).Encode(e); err != nil {
				return err
			}
			if e.Action != "fail" {
				held[e.Package] = slices.DeleteFunc(held[e.Package], func(line event) bool { return line.Test == e.Test })
			}
		}
	}
	return errors.Join(result, lines.Err())
}

// lastMessage returns the last line that a test logged.
func lastMessage(lines []event, test string) string {
	for _, line := range slices.Backward(lines) {
		if text := strings.TrimSpace(line.Output); line.Test == test && !strings.HasPrefix(text, "--- ") {
			return text
		}
	}
	return ""
}

// messageStart matches the first line of a message that a test has logged.
var messageStart = regexp.MustCompile(`^    \w+\.go:\d+: `)

const maxHeadlines = 20

// headlines returns the first lines of a test's last messages. The logs of its servers would bury the cause of a failure.
func headlines(lines []event, test string) string {
	var found []string
	for _, line := range lines {
		if line.Test == test && messageStart.MatchString(line.Output) {
			found = append(found, fmt.Sprintf("%.300s\n", strings.TrimRight(line.Output, "\n")))
		}
	}
	return strings.Join(found[max(0, len(found)-maxHeadlines):], "")
}

func printFailed(record io.Reader, out io.Writer) error {
	for events := json.NewDecoder(record); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return err
		}
		if e.Action == "fail" {
			fmt.Fprintf(out, "== failed: %s %s\n%s", e.Package, e.Test, e.Output)
		}
	}
	return nil
}

// printSkipped omits the tests that package testlevel skipped, because their names assign them to another step.
func printSkipped(record io.Reader, out io.Writer, requirePrograms bool) (result error) {
	reasons := map[string]string{}
	ran := map[string]bool{}
	for events := json.NewDecoder(record); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return err
		}
		name := e.Package + " " + e.Test
		switch {
		case e.Action != "skip":
			ran[name] = true
		case strings.Contains(e.Test, "/full_size"): // testlevel.Size has left this mark, and .ci/run has repeated the test.
		case missingProgram.MatchString(e.Output): // Another step may have skipped the test earlier, as with -short.
			reasons[name] = e.Output
		case reasons[name] == "" && !otherLevel.MatchString(e.Output):
			reasons[name] = e.Output
		}
	}
	maps.DeleteFunc(reasons, func(name, _ string) bool { return ran[name] })
	fmt.Fprintf(out, "== skipped tests: %d\n", len(reasons))
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		fmt.Fprintf(out, "%s: %s\n", name, reasons[name])
		if requirePrograms && missingProgram.MatchString(reasons[name]) {
			result = errMissingProgram
		}
	}
	return result
}

var otherLevel = regexp.MustCompile(`set PX_(LONG|SOAK)=1 to run this test$`)

// missingProgram matches the texts of exec.ErrNotFound and of bash, and the wording that tests use.
var missingProgram = regexp.MustCompile(`executable file not found|command not found|is not installed`)

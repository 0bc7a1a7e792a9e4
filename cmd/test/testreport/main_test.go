package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const exampleTests = `package example

import ("os"; "testing")

func TestPasses(t *testing.T)    { t.Log("noise") }
func TestFails(t *testing.T)     { t.Run("part", func(t *testing.T) { t.Error("wrong sum\ndetails") }) }
func TestNeedsNft(t *testing.T)  { t.Log("noise"); t.Skip("nft is missing") }
func TestElsewhere(t *testing.T) { t.Skip("set PX_LONG=1 to run this test") }
func TestSized(t *testing.T)     { t.Run("full size", func(t *testing.T) { t.Skip("set PX_SYSTEM=1 to run this test") }) }
func TestNotShort(t *testing.T)  { if testing.Short() { t.Skip("slow") } }
func TestCrashes(t *testing.T)   { println("last words"); os.Exit(3) }
`

func TestReportOfRealRuns(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module example\n", "example_test.go": exampleTests} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var record bytes.Buffer
	for _, c := range []struct {
		flags   string
		want    []string
		wantErr error
	}{
		{"-short", []string{"wrong sum", "--- FAIL: TestFails", "last words", "FAIL\texample"}, errFailed},
		{"-skip=Fails|Crashes", []string{"ok  \texample"}, nil},
		{"-gcflags=-nonsense", []string{"-nonsense", "[build failed]"}, errFailed},
	} {
		test := exec.Command("go", "test", "-vet=off", "-json", c.flags, ".")
		test.Dir = dir
		events, _ := test.Output() // The events contain the result.
		var out strings.Builder
		if err := report(bytes.NewReader(events), &out, &record, false); !errors.Is(err, c.wantErr) {
			t.Errorf("%s: got error %v, want %v", c.flags, err, c.wantErr)
		}
		for _, want := range c.want {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: want %q in:\n%s", c.flags, want, &out)
			}
		}
		if strings.Contains(out.String(), "noise") {
			t.Errorf("%s: want no output of passed or skipped tests in:\n%s", c.flags, &out)
		}
	}
	var failures strings.Builder
	if err := printFailed(bytes.NewReader(record.Bytes()), &failures); err != nil {
		t.Fatal(err)
	}
	wantFailures := "== failed: example TestFails/part\n    example_test.go:6: wrong sum\n== failed: example TestFails\n"
	if failures.String() != wantFailures {
		t.Errorf("got %q, want %q", &failures, wantFailures)
	}
	var out strings.Builder
	if err := printSkipped(&record, &out, false); err != nil {
		t.Fatal(err)
	}
	want := "== skipped tests: 1\nexample TestNeedsNft: example_test.go:7: nft is missing\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestMissingProgramFailsTheRun(t *testing.T) {
	skip := func(reason string) event { return event{Action: "skip", Output: reason} }
	_, notFound := exec.LookPath("no-such-program")
	noHelm := skip("helm is not installed")
	for name, c := range map[string]struct {
		runs       []event
		isRequired bool
		want       error
	}{
		"a test's wording":      {[]event{noHelm}, true, errMissingProgram},
		"the error of exec":     {[]event{skip(notFound.Error())}, true, errMissingProgram},
		"between other reasons": {[]event{skip("slow"), noHelm, skip("slow")}, true, errMissingProgram},
		"ran in another step":   {[]event{noHelm, {Action: "pass"}}, true, nil},
		"a missing privilege":   {[]event{skip("it needs root")}, true, nil},
		"programs are optional": {[]event{noHelm}, false, nil},
	} {
		var record bytes.Buffer
		for _, e := range c.runs {
			if err := json.NewEncoder(&record).Encode(e); err != nil {
				t.Fatal(err)
			}
		}
		if got := printSkipped(&record, io.Discard, c.isRequired); !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

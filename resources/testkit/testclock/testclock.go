// Package testclock lets tests step the wall clock of a px process without touching the host's. As with NTP, the
// monotonic clock is unaffected. The build patches package time, so the first one compiles everything again.
package testclock

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Variable names the file from which a process reads its offset. Set must have created that file.
const Variable = "PX_CLOCK"

const offsetSource = `package time

import (
	"syscall"
	"unsafe"
)

var wallOffset = func() *int64 {
	path, ok := syscall.Getenv("PX_CLOCK")
	if !ok {
		return new(int64)
	}
	fd, _ := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	page, err := syscall.Mmap(fd, 0, 8, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		panic("cannot map PX_CLOCK")
	}
	return (*int64)(unsafe.Pointer(&page[0]))
}()
`

// BuildFlag writes the patch to dir, and returns the flag with which go build applies it.
func BuildFlag(dir string) (string, error) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return "", err
	}
	original := filepath.Join(strings.TrimSpace(string(root)), "src", "time")
	source, err := os.ReadFile(filepath.Join(original, "time.go"))
	const reading = "\n\tsec, nsec, mono := runtimeNow()\n"
	if !strings.Contains(string(source), reading) {
		return "", errors.Join(err, fmt.Errorf("time.Now lacks %q: adapt package testclock to this version of Go", reading))
	}
	patched := strings.ReplaceAll(string(source), reading, reading+"\tsec += *wallOffset\n")
	replace := map[string]string{}
	for name, content := range map[string]string{"time.go": patched, "offset.go": offsetSource} {
		replace[filepath.Join(original, name)] = filepath.Join(dir, name)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			return "", err
		}
	}
	path := filepath.Join(dir, "overlay.json")
	overlay, err := json.Marshal(struct{ Replace map[string]string }{replace})
	return "-overlay=" + path, errors.Join(err, os.WriteFile(path, overlay, 0o600))
}

// Set creates or changes the file with an offset. Running processes follow at once.
func Set(path string, offset time.Duration) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(binary.Write(f, binary.NativeEndian, int64(offset/time.Second)), f.Close())
}

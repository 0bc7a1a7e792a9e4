package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// ErrUnavailable means that this host or user cannot create such a disk. The wrapping error gives the reason.
var ErrUnavailable = errors.New("no disk of one's own here")

// Kind selects the faults that a disk supports.
type Kind int

// Kinds of disks.
const (
	Memory    Kind = iota // a tmpfs, which can be filled but not frozen
	Freezable             // ext4 on a loop device, which can be filled and frozen
)

// Disk is a file system mounted on a directory.
type Disk struct {
	dir        string
	image      string // backing file of a freezable disk
	frozen     bool
	guard      *exec.Cmd
	guardStdin io.Closer // closing this pipe makes the cleanup shell unmount the disk
}

// New mounts a disk of about size bytes on dir, which it creates if necessary. A freezable disk needs at least 32
// MiB.
func New(dir string, size int64, kind Kind) (*Disk, error) {
	if os.Getuid() != 0 {
		return nil, fmt.Errorf("%w: it needs root", ErrUnavailable)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	d := &Disk{dir: dir}
	mount := []string{"-t", "tmpfs", "-o", fmt.Sprintf("size=%d,mode=700", size), "px-faulttest", dir}
	if kind == Freezable {
		d.image = dir + ".ext4"
		if err := d.format(size); err != nil {
			return nil, errors.Join(fmt.Errorf("%w: %w", ErrUnavailable, err), os.Remove(d.image))
		}
		mount = []string{"-t", "ext4", "-o", "loop,noatime", d.image, dir}
	}
	if err := d.startGuard(); err != nil {
		return nil, err
	}
	if err := run("mount", mount...); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w", ErrUnavailable, err), d.cleanUp())
	}
	return d, nil
}

func (d *Disk) format(size int64) error {
	f, err := os.OpenFile(d.image, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(size), f.Close()); err != nil {
		return err
	}
	return run("mkfs.ext4", "-q", "-F", "-m", "0", d.image)
}

// startGuard starts the shell that unmounts the disk when its input closes. It runs in its own session, so that it
// survives signals to the test's process group.
func (d *Disk) startGuard() error {
	d.guard = exec.Command("sh", "-c", `read -r line; mountpoint -q "$1" || exit 0; fsfreeze -u "$1" 2>/dev/null; umount -l "$1"; rm -f "$2"`, "sh", d.dir, d.image)
	d.guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	in, err := d.guard.StdinPipe()
	if err != nil {
		return err
	}
	d.guardStdin = in
	return d.guard.Start()
}

// cleanUp makes the cleanup shell (see startGuard) unmount the disk, and waits for the shell to exit.
func (d *Disk) cleanUp() error {
	err := errors.Join(d.guardStdin.Close(), d.guard.Wait())
	if d.image != "" {
		if e := os.Remove(d.image); !errors.Is(e, os.ErrNotExist) {
			err = errors.Join(err, e)
		}
	}
	return err
}

// Close thaws the disk if necessary and unmounts it lazily: processes that still use it keep their open files.
func (d *Disk) Close() error { return d.cleanUp() }

// filler returns the path of the file that occupies the free space.
func (d *Disk) filler() string { return filepath.Join(d.dir, ".filler") }

// Fill uses up all free space, to the last byte.
func (d *Disk) Fill() error {
	f, err := os.OpenFile(d.filler(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if err := reserve(f); err != nil {
		return errors.Join(err, f.Close())
	}
	for size := 1 << 20; size > 0; {
		n, err := f.Write(make([]byte, size))
		switch {
		case err == nil:
		case errors.Is(err, syscall.ENOSPC):
			if n == 0 {
				size /= 2
			}
		default:
			return errors.Join(err, f.Close())
		}
	}
	err = f.Close()
	if errors.Is(err, syscall.ENOSPC) { // Buffered writes did not fit, so the disk is full, as intended.
		err = nil
	}
	return err
}

// Free releases the space that Fill used.
func (d *Disk) Free() error { return os.Remove(d.filler()) }

// Freeze flushes a freezable disk and then blocks all writes to it.
func (d *Disk) Freeze() error {
	err := run("fsfreeze", "-f", d.dir)
	d.frozen = err == nil
	return err
}

// Thaw resumes a frozen disk. It does nothing if the disk is not frozen.
func (d *Disk) Thaw() error {
	if !d.frozen {
		return nil
	}
	d.frozen = false
	return run("fsfreeze", "-u", d.dir)
}

func run(tool string, args ...string) error {
	if out, err := exec.Command(tool, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", tool, strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
)

// px stress reports the sum over all servers. This file measures each server separately.

// usageMeter measures the servers between its first and its last sample.
type usageMeter struct {
	servers      []*process
	first, last  []stress.Activity // PeakMemory in last covers the whole period
	began, ended time.Time
	err          error
}

func (m *usageMeter) sample() {
	now := make([]stress.Activity, len(m.servers))
	for i, p := range m.servers {
		var err error
		now[i], err = stress.ActivityOf(p.pid())
		m.err = cmp.Or(m.err, err)
		if m.last != nil {
			now[i].PeakMemory = max(now[i].PeakMemory, m.last[i].PeakMemory)
		}
	}
	if m.first == nil {
		m.first, m.began = now, time.Now()
	} else {
		m.last, m.ended = now, time.Now()
	}
}

// cpu returns the milliseconds of CPU time that the i-th server has used per second.
func (m *usageMeter) cpu(i int) float64 {
	return ms(m.last[i].CPU-m.first[i].CPU) / m.ended.Sub(m.began).Seconds()
}

// bytesRead returns the bytes that the i-th server has read per second, from TCP connections and files.
func (m *usageMeter) bytesRead(i int) float64 {
	return float64(m.last[i].BytesRead-m.first[i].BytesRead) / m.ended.Sub(m.began).Seconds()
}

// storedBytes returns the size of a directory's files, and of the files without a name that a process has open.
func storedBytes(dir string, pid int) (size int64, err error) {
	add := func(path string) {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() { // A running server deletes files.
			size += info.Size()
		}
	}
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // The pattern is valid.
	for _, path := range descriptors {
		if target, _ := os.Readlink(path); strings.HasSuffix(target, "(deleted)") {
			add(path)
		}
	}
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		add(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return size, err
}

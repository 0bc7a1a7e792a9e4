package faulttest

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"sync"

	"positivity-exchange/cmd/test/faulttest/disk"
	"positivity-exchange/cmd/test/faulttest/netns"
)

// Site is a virtual network and disk for one cluster. Each process has its own machine (a network namespace) on the
// network. Links can be cut, and the disk can be filled or frozen. A Site requires root. The cluster that uses it
// closes it.
type Site struct {
	Net  *netns.Network
	Disk *disk.Disk // nil if the data is in an ordinary directory

	disks map[string]*disk.Disk // all disks by directory; each machine of Options.Machines has its own

	mu       sync.Mutex
	machines map[string]*netns.Machine
	starts   map[string]int // number of processes started on each machine
}

// Each process that starts on a virtual machine uses the next gossip port in this range, because the previous process
// on that machine may be frozen or running and still hold its port.
const (
	gossipPort  = 7946
	gossipPorts = 16
)

func allGossipPorts() (ports []int) {
	for i := range gossipPorts {
		ports = append(ports, gossipPort+i)
	}
	return ports
}

// NewSite returns a Site without machines or a disk. The error wraps netns.ErrUnavailable if this host or user cannot
// create one.
func NewSite() (*Site, error) {
	n, err := netns.New()
	if err != nil {
		return nil, err
	}
	return &Site{Net: n, disks: map[string]*disk.Disk{}, machines: map[string]*netns.Machine{}, starts: map[string]int{}}, nil
}

// mount mounts a disk at a data directory, if the host supports it.
func (s *Site) mount(dir string, size int64) error {
	if size == 0 {
		return nil
	}
	d, err := disk.New(dir, size, disk.Freezable)
	if errors.Is(err, disk.ErrUnavailable) {
		return nil // Without a disk, the disk faults are skipped.
	}
	if err == nil {
		s.Disk, s.disks[dir] = cmp.Or(s.Disk, d), d
	}
	return err
}

// Machine returns the machine for a process name, creating it if necessary. A restarted process keeps its machine.
func (s *Site) Machine(name string) (*netns.Machine, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.machines[name]; m != nil {
		return m, nil
	}
	m, err := s.Net.Machine(name)
	if err == nil {
		s.machines[name] = m
	}
	return m, err
}

func (s *Site) hostConfig(name string) HostConfig {
	m, err := s.Machine(name)
	if err != nil {
		return HostConfig{Start: func(*exec.Cmd) error { return err }}
	}
	s.mu.Lock()
	port := gossipPort + s.starts[name]%gossipPorts
	s.starts[name]++
	s.mu.Unlock()
	return HostConfig{Host: m.Addr(), Start: m.Start, Args: []string{"--gossip", fmt.Sprintf("%s:%d", m.Addr(), port)}}
}

// addrs returns the IP addresses of processes.
func (s *Site) addrs(processes ...*Process) (list []string) {
	for _, p := range processes {
		if m, err := s.Machine(p.Name); err == nil {
			list = append(list, m.Addr())
		}
	}
	return list
}

// Close removes the network and the disks. All processes must have exited.
func (s *Site) Close() error {
	err := s.Net.Close()
	for _, d := range s.disks {
		err = errors.Join(err, d.Close())
	}
	return err
}

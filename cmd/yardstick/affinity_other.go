//go:build !linux

package main

import "errors"

func splitCPUs() error { return errors.New("--apart is supported only on Linux") }

func onServerCPUs(start func()) error {
	start()
	return nil
}

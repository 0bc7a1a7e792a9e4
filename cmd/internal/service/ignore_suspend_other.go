//go:build !unix

package service

func NeverSuspend() {}

//go:build !linux

package service

// SwitchToOwner does nothing on this system, for which px has no package with a system user.
func SwitchToOwner(string) error { return nil }

// SwitchToUser does nothing on this system.
func SwitchToUser(string) error { return nil }

// IsSwitched reports whether SwitchToOwner is in effect.
func IsSwitched() bool { return false }

// SwitchBack does nothing on this system.
func SwitchBack() error { return nil }

// AsCaller runs access.
func AsCaller(_ string, access func() error) error { return access() }

//go:build !linux && !darwin

package roomlog

// ThisProcess cannot identify the process on this system.
func ThisProcess() OSProcess { return OSProcess{} }

package roomlog

import "golang.org/x/sys/unix"

// ThisProcess identifies only the host. ProcessGone has no process table to read on macOS, so it could not use the
// other fields.
func ThisProcess() OSProcess {
	boot, err := unix.Sysctl("kern.bootsessionuuid")
	if err != nil {
		return OSProcess{}
	}
	return OSProcess{Kernel: boot}
}

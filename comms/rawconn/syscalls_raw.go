//go:build linux && !386 && !s390x && !race

package rawconn

import (
	"syscall"
	"unsafe"
)

// These raw calls are cheaper than syscall.Read and syscall.Write for two reasons. They do not notify the scheduler
// of a possibly blocking call, which would wake the runtime's monitor thread in an idle process. They also skip the
// file layer that read and write go through.
//
// The portable calls are used on 386 and s390x, where these system calls have no numbers of their own, and with the
// race detector, which relies on them to see that a message orders two goroutines.

func read(fd uintptr, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), syscall.MSG_DONTWAIT, 0, 0)
	return int(n), errno
}

func write(fd uintptr, b []byte) (int, syscall.Errno) {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), syscall.MSG_DONTWAIT|syscall.MSG_NOSIGNAL, 0, 0)
	return int(n), errno
}

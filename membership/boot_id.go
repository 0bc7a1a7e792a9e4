package membership

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// NewBoot generates a boot ID, which identifies one run of a process and sorts by start time: 13 digits of Unix
// milliseconds, '-', and 8 hexadecimal digits.
func NewBoot() string {
	var b [4]byte
	rand.Read(b[:])
	return fmt.Sprintf("%013d-%x", time.Now().UnixMilli(), b)
}

// BootTime returns when the process with a boot id from NewBoot started. It returns the zero time for any other id.
func BootTime(boot string) time.Time {
	digits, _, _ := strings.Cut(boot, "-")
	millis, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}

package membership

import (
	"strconv"
	"strings"
	"time"
)

// BootTime returns when the process with a boot id from NewBoot started. It returns the zero time for any other id.
func BootTime(boot string) time.Time {
	digits, _, _ := strings.Cut(boot, "-")
	millis, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}

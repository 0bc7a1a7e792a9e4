package roomlog

import "fmt"

// Durability modes for appends.
const (
	SyncNormal = "normal" // survives a process crash
	SyncFull   = "full"   // also survives a power failure
)

// ParseSync parses the value of the --sync flag; "" means SyncFull.
func ParseSync(s string) (string, error) {
	switch s {
	case SyncNormal:
		return SyncNormal, nil
	case "", SyncFull:
		return SyncFull, nil
	}
	return "", fmt.Errorf("use %s or %s", SyncNormal, SyncFull)
}

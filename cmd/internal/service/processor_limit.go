package service

import (
	"os"
	"runtime"
)

// A command that reads all rooms runs beside a server, and would delay its messages by occupying every processor. A lower
// priority would avoid that too, but could starve a backup on a busy machine.

// LimitProcessors leaves half of the processors to other programs, unless GOMAXPROCS is set. Call it once.
func LimitProcessors() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0)/2, 1))
	}
}

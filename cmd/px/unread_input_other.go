//go:build !unix

package main

import "os"

// pipeHasData returns false, because this system cannot tell without reading.
func pipeHasData(*os.File) bool { return false }

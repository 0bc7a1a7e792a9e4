// Package access builds the shell commands with which users reach a cluster: those that invite others or add a device,
// and those that notices suggest. It also rewrites servers' errors for users without a terminal. It does not connect
// or check permissions. Read connect_instructions.go first.
package access

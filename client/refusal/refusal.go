// Package refusal examines the errors with which servers reject requests.
package refusal

import (
	"errors"

	"positivity-exchange/client"
)

// Code returns the code of the client.RefusedError that err wraps, or "" for any other error.
func Code(err error) string {
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		return refused.Code
	}
	return ""
}

// Is reports whether err wraps a client.RefusedError.
func Is(err error) bool {
	_, isRefused := errors.AsType[*client.RefusedError](err)
	return isRefused
}

// NoShardAdvice explains comms.CodeNoShard to a user who may have started only a router.
const NoShardAdvice = "no shard is running; start one with px shard --name NAME"

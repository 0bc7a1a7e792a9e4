package main

import (
	"errors"
	"io/fs"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/push"
)

// readPushTokens loads the access tokens of --push-token-file into hosts. Errors omit the path, which may be a token
// that was passed by mistake.
func readPushTokens(path string, hosts *push.Hosts) error {
	text, err := textfile.Read(path)
	if failed, is := errors.AsType[*fs.PathError](err); is {
		return cmdline.Usagef("cannot read --push-token-file: %v; use the path of a file with lines such as: https://ntfy.sh tk_abc", failed.Err)
	}
	if err != nil {
		return cmdline.Usagef("cannot read --push-token-file: %v", errors.Unwrap(err))
	}
	if err := hosts.SetTokens(textfile.NormalizeLineEnds(string(text))); err != nil {
		return cmdline.Usagef("--push-token-file: %v", err)
	}
	return nil
}

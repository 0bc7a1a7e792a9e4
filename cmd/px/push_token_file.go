package main

import (
	"errors"
	"io/fs"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/push"
)

// readPushTokens returns the access tokens of --push-token-file. Errors omit the path, which may be a token
// that was passed by mistake.
func readPushTokens(path string) (push.Tokens, error) {
	text, err := textfile.Read(path)
	if failed, is := errors.AsType[*fs.PathError](err); is {
		return nil, cmdline.Usagef("cannot read --push-token-file: %v; use the path of a file with lines such as: https://ntfy.sh tk_abc", failed.Err)
	}
	if err != nil {
		return nil, cmdline.Usagef("cannot read --push-token-file: %v", errors.Unwrap(err))
	}
	tokens, err := push.ParseTokens(textfile.NormalizeLineEnds(string(text)))
	if err != nil {
		return nil, cmdline.Usagef("--push-token-file: %v", err)
	}
	return tokens, nil
}

package app

import (
	"strings"
	"testing"

	"positivity-exchange/comms/server/filestore"
)

func TestFaultOfALostFolderAddsNoAdviceOnSettings(t *testing.T) {
	for cause, want := range map[error]bool{filestore.ErrBucket: true, filestore.ErrNoFolder: false} {
		remedy := bucketFaults(filestore.Health{Claim: cause}, nil)[0].Remedy
		if got := strings.Contains(remedy, "--s3-url"); got != want {
			t.Errorf("got the remedy %q; want --s3-url in it: %t", remedy, want)
		}
	}
}

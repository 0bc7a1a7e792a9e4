package s3store_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/filestoretest"
	"positivity-exchange/comms/server/filestore/s3store"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newFolder returns an empty folder, on the real server in S3_TEST_URL if scripts/s3-server has set that.
func newFolder(t *testing.T) filestore.Folder {
	config := s3test.Start(t).Config
	if url := os.Getenv("S3_TEST_URL"); url != "" {
		config.URL = url
	}
	bucket, err := s3store.New(config)
	check(t, err)
	return bucket.Folder(rand.Text())
}

func TestFolderKeepsTheContract(t *testing.T) {
	t.Parallel()
	folder := newFolder(t)
	if _, err := folder.Claim(t.Context()); !errors.Is(err, filestore.ErrNotFound) {
		t.Errorf("the claim of a new folder: %v, want ErrNotFound", err)
	}
	for _, want := range []string{"first", "second"} {
		check(t, folder.SetClaim(t.Context(), want))
		if got, err := folder.Claim(t.Context()); got != want {
			t.Errorf("got the claim %q, %v; want %q", got, err, want)
		}
	}
	filestoretest.Run(t, folder)
}

func TestListingContinuesAfterAThousandObjects(t *testing.T) {
	t.Parallel()
	const files = 1100
	folder, rooms := newFolder(t), []string{"go", "go-nuts", "claim", "zed+zoe"}
	for i := range files {
		check(t, folder.Put(t.Context(), filestore.KeyOf(rooms[i%len(rooms)], "ada", fmt.Sprint(i), ""), 2, strings.NewReader("hi")))
	}
	for room, want := range map[string]int{"": files, "go": files / len(rooms), "zed+zoe": files / len(rooms)} {
		if keys, err := folder.List(t.Context(), room); err != nil || len(keys) != want {
			t.Errorf("List(%q) returned %d keys, %v; want %d", room, len(keys), err, want)
		}
	}
	if u, err := folder.Usage(t.Context()); err != nil || u.Bytes != 2*files {
		t.Errorf("Usage = %+v, %v; want %d bytes", u, err, 2*files)
	}
}

func TestFailuresNameTheCauseButNoRoom(t *testing.T) {
	t.Parallel()
	server := s3test.Start(t)
	bucket, err := s3store.New(server.Config)
	check(t, err)
	for _, c := range []struct {
		failure int64
		limit   time.Duration
		want    string
	}{{http.StatusForbidden, time.Minute, "AccessDenied"}, {s3test.Hang, 50 * time.Millisecond, "did not respond"}} {
		server.Failure.Store(c.failure)
		ctx, cancel := context.WithTimeout(t.Context(), c.limit)
		_, openErr := bucket.Folder("f").Open(ctx, filestore.KeyOf("ada+bob", "ada", "1", ""))
		_, listErr := bucket.Folder("f").List(ctx, "ada+bob")
		cancel()
		for _, err := range []error{openErr, listErr} {
			if !errors.Is(err, filestore.ErrBucket) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "bob") {
				t.Errorf("got %v, want ErrBucket with %q", err, c.want)
			}
		}
	}
}

func FuzzNew(f *testing.F) {
	for _, url := range []string{"https://host/bucket/a/b/", "s3://bucket", "https://host", "https://a:b@host/bucket", "http:///x/.."} {
		f.Add(url)
	}
	f.Fuzz(func(t *testing.T, url string) {
		_, err := s3store.New(s3store.Config{URL: url, AccessKey: "a", SecretKey: "s"})
		if err != nil && !strings.Contains(err.Error(), "--s3-url") {
			t.Errorf("the error does not name the flag: %v", err)
		}
		if _, err := s3store.New(s3store.Config{URL: url}); err == nil {
			t.Error("New accepted a configuration without credentials")
		}
	})
}

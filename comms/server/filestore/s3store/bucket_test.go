package s3store_test

import (
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms/server/filestore/s3store"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
)

// readClaim returns the request that a configuration makes, and the error after the response.
func readClaim(t *testing.T, c s3store.Config, status int, body string) (request *http.Request, err error) {
	server := s3test.NewMemory(t)
	intercept := func(r *http.Request, _ func() *http.Response) *http.Response {
		request = r
		return s3test.Respond(r, status, body)
	}
	server.Intercept.Store(&intercept)
	c.AccessKey, c.SecretKey, c.Transport = "a", "s", server
	bucket, err := s3store.New(c)
	check(t, err)
	_, err = bucket.Folder("f").Claim(t.Context())
	return request, err
}

// r2Account stands for ACCOUNT in testdata/urls.txt.
const r2Account = "0123456789abcdef0123456789abcdef"

// TestURLsKeepTheirBucketAndPrefix checks that an upgrade from any release finds the same files.
func TestURLsKeepTheirBucketAndPrefix(t *testing.T) {
	t.Parallel()
	table, err := os.ReadFile("testdata/urls.txt")
	check(t, err)
	for line := range strings.Lines(strings.ReplaceAll(string(table), "ACCOUNT", r2Account)) {
		columns := strings.Fields(line)
		if len(columns) == 0 || columns[0] == "#" {
			continue
		}
		url, want, working := columns[0], columns[1], workingRequests(columns[2:])
		if _, err := s3store.New(s3store.Config{URL: url, AccessKey: "a", SecretKey: "s"}); err != nil {
			if want != "-" {
				t.Errorf("%s is rejected: %v", url, err)
			}
			continue
		}
		r, _ := readClaim(t, s3store.Config{URL: url}, http.StatusForbidden, "")
		got := strings.TrimSuffix(r.URL.Host+r.URL.Path, "/f/claim.txt")
		bucket, _, _ := strings.Cut(want, "/")
		for _, request := range append(working, got) {
			if location := locate(request, bucket); location != want {
				t.Errorf("%s: the request to %s names %s, want %s", url, request, location, want)
			}
		}
		if last := len(working) - 1; last >= 0 && got != working[last] {
			t.Errorf("%s leads to %s, want %s as in the newest release that works", url, got, working[last])
		}
	}
}

// workingRequests returns those requests of a line in testdata/urls.txt that a provider can serve.
func workingRequests(columns []string) []string {
	return slices.DeleteFunc(columns, func(request string) bool { return strings.ContainsAny(request[:1], "-=!") })
}

// locate returns the BUCKET/PREFIX of a request to HOST/PATH. A host that does not begin with the bucket is an endpoint.
func locate(request, bucket string) string {
	host, rest, _ := strings.Cut(request, "/")
	if strings.HasPrefix(host, bucket+".") {
		return path.Join(bucket, rest)
	}
	return rest
}

func TestURLWithoutAPathIsExplained(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"https://chat.s3.example.org:9000/":       "use https://s3.example.org:9000/chat",
		"https://s3.oss-cn-hangzhou.aliyuncs.com": "Bucket name cannot be empty",
		"https://s3.eu-central-1.amazonaws.com":   "Bucket name cannot be empty",
		"https://chat.oss.aliyuncs.com":           "use https://oss.aliyuncs.com/chat",
	} {
		if _, err := s3store.New(s3store.Config{URL: url}); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", url, err, want)
		}
	}
}

func TestWrongRegionIsNamed(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		"<Code>AuthorizationHeaderMalformed</Code><Region>garage</Region>": "set --s3-region garage",
		"<Code>AuthorizationHeaderMalformed</Code>":                        "may not be us-east-1: set --s3-region",
	} {
		_, err := readClaim(t, s3store.Config{URL: "http://s3.invalid/chat"}, http.StatusBadRequest, "<Error>"+body+"</Error>")
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestKeyFileWithOnlyAByteOrderMarkIsEmpty(t *testing.T) {
	t.Parallel()
	for _, content := range []string{"\xef\xbb\xbf\r\n", "\xff\xfe\r\x00\n\x00"} {
		file := filepath.Join(t.TempDir(), "key")
		check(t, os.WriteFile(file, []byte(content), 0o600))
		if _, err := s3store.New(s3store.Config{URL: "http://s3.invalid/chat", AccessKey: "a", SecretKeyFile: file}); err == nil {
			t.Errorf("New has accepted %q as a key", content)
		}
	}
}

package s3store_test

import (
	"net/http"
	"os"
	"path/filepath"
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

func TestURLsSelectTheHostAndTheBucket(t *testing.T) {
	t.Parallel()
	const r2 = "0123456789abcdef0123456789abcdef.r2.cloudflarestorage.com"
	for url, want := range map[string]string{
		"s3.eu-central-1.amazonaws.com/chat":           "chat.s3.eu-central-1.amazonaws.com",
		"s3.dualstack.eu-central-1.amazonaws.com/chat": "chat.s3.dualstack.eu-central-1.amazonaws.com",
		"chat.s3.eu-central-1.amazonaws.com":           "chat.s3.eu-central-1.amazonaws.com",
		"chat.s3-eu-west-1.amazonaws.com/px":           "chat.s3.eu-west-1.amazonaws.com/px",
		"my.chat.s3.eu-west-1.amazonaws.com":           "s3.eu-west-1.amazonaws.com/my.chat",
		"chat.s3.us-west-004.backblazeb2.com/px":       "s3.us-west-004.backblazeb2.com/chat/px",
		"chat.fra1.digitaloceanspaces.com":             "fra1.digitaloceanspaces.com/chat",
		"fra1.digitaloceanspaces.com/chat":             "fra1.digitaloceanspaces.com/chat",
		"chat." + r2:                                   r2 + "/chat",
		r2 + "/chat":                                   r2 + "/chat",
		"gateway.s3.example.org/chat":                  "gateway.s3.example.org/chat",
	} {
		r, _ := readClaim(t, s3store.Config{URL: "https://" + url}, http.StatusForbidden, "")
		if got := strings.TrimSuffix(r.URL.Host+r.URL.Path, "/f/claim.txt"); got != want {
			t.Errorf("%s leads to %s, want %s", url, got, want)
		}
	}
	_, err := s3store.New(s3store.Config{URL: "https://chat.s3.example.org:9000/"})
	if want := "use https://s3.example.org:9000/chat"; err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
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
		path := filepath.Join(t.TempDir(), "key")
		check(t, os.WriteFile(path, []byte(content), 0o600))
		if _, err := s3store.New(s3store.Config{URL: "http://s3.invalid/chat", AccessKey: "a", SecretKeyFile: path}); err == nil {
			t.Errorf("New has accepted %q as a key", content)
		}
	}
}

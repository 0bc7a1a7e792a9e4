package push

import (
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/notify"
)

// exampleBrowser has the keys of the example in section 5 of RFC 8291.
func exampleBrowser(endpoint string) *accounts.Subscription {
	return &accounts.Subscription{
		Endpoint: endpoint, Auth: "BTBZMqHH6r4Tts7J_aSIgg",
		Key: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func decode(text string) []byte { return must(base64.RawURLEncoding.DecodeString(text)) }

func newPushKey() accounts.PushKey {
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	return accounts.PushKey{Private: private, Public: base64.RawURLEncoding.EncodeToString(must(private.PublicKey.Bytes()))}
}

func TestEncryptionMatchesRFC8291(t *testing.T) {
	const want = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_" +
		"yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
	browser, auth, err := exampleBrowser("").Keys()
	if err != nil {
		t.Fatal(err)
	}
	sender := must(ecdh.P256().NewPrivateKey(decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw")))
	body, err := encrypt([]byte("When I grow up, I want to be a watermelon"), browser, auth, sender, decode("DGv6ra1nlYgDCS1FRnbzlw"))
	if got := base64.RawURLEncoding.EncodeToString(body); err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestLongMessagesFitAPush(t *testing.T) {
	poster := NewWebPoster("https://chat.example.org", Hosts{}, nil)
	for _, fill := range []string{"🎉<", "<", `"\`, "\x01", "\xff", "é", "a"} {
		var calls []notify.Notice
		for i := range 12 {
			calls = append(calls, notify.Notice{Room: "ops", By: fmt.Sprint("user", i), Text: Preview(strings.Repeat(fill, 2000))})
		}
		m := WebMessage{Title: strings.Repeat("🎉", 64), Body: Notification(calls, true), Room: "ada+bob", Seq: 7}
		request := must(poster.newRequest(t.Context(), newPushKey(), exampleBrowser("https://push.invalid/a"), m))
		if request.ContentLength > maxWebBody {
			t.Errorf("%q: the body has %d bytes", fill, request.ContentLength)
		}
		var got webPayload
		if err := json.Unmarshal(must(m.payload(poster.webURL)), &got); err != nil {
			t.Fatal(err)
		}
		if n := got.Notification; !utf8.ValidString(n.Body) || !strings.Contains(n.Body, "\nuser9 in #ops: ") ||
			n.Tag != "ada+bob" || n.Navigate != "https://chat.example.org/#ada+bob/7" {
			t.Errorf("%q: got %+v", fill, n)
		}
	}
}

// This test only checks URLs, and connects nowhere.
func TestOnlyPushServicesAreAllowed(t *testing.T) {
	hosts, _ := ParseHosts([]string{"push.example.org:8443"})
	poster := NewWebPoster("", hosts, nil)
	for endpoint, want := range map[string]bool{
		"https://fcm.googleapis.com/fcm/send/a":          true,
		"https://FCM.googleapis.com:443/a":               true,
		"https://web.push.apple.com/a":                   true,
		"https://db5p.notify.windows.com/w/?token=a%2b":  true,
		"https://push.example.org:8443/a":                true,
		"https://push.example.org/a":                     false,
		"http://push.example.org:8443/a":                 false,
		"http://fcm.googleapis.com/a":                    false,
		"https://fcm.googleapis.com:8443/a":              false,
		"https://web.push.apple.com:8443/a":              false,
		"https://user@fcm.googleapis.com/a":              false,
		"https://fcm.googleapis.com@example.org/a":       false,
		"https://fcm.googleapis.com.example.org/a":       false,
		"https://x.fcm.googleapis.com/a":                 false,
		"https://notpush.apple.com/a":                    false,
		"https://.push.apple.com/a":                      false,
		"https://example.org/.push.apple.com":            false,
		"https://example.org#.push.apple.com":            false,
		"https://[2001:db8::1%25.push.apple.com]/a":      false,
		"https:fcm.googleapis.com":                       false,
		"https://updates.push.services.mozilla.com./a/b": false,
	} {
		if err := poster.Check(endpoint); (err == nil) != want {
			t.Errorf("%s: got %v, want allowed = %t", endpoint, err, want)
		}
	}
}

// mockService responds with the status that the path names, and redirects to /201.
func mockService(t *testing.T, onRequest func(*http.Request)) (url string, newPoster func(hosts ...string) *WebPoster) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		onRequest(r)
		w.Header().Set("Location", "/201")
		w.WriteHeader(must(strconv.Atoi(r.URL.Path[1:])))
	}))
	t.Cleanup(server.Close)
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	return server.URL, func(values ...string) *WebPoster {
		hosts, _ := ParseHosts(values)
		return NewWebPoster("https://chat.example.org", hosts, roots)
	}
}

func TestWebPostsReachOnlyAllowedAddresses(t *testing.T) {
	var requests atomic.Int32
	url, newPoster := mockService(t, func(*http.Request) { requests.Add(1) })
	host := strings.TrimPrefix(url, "https://")
	byName := strings.Replace(host, "127.0.0.1", "localhost", 1)
	for _, test := range []struct {
		allowed, endpoint, reason string
		requests                  int32
	}{
		{"push.example.org", url + "/201", "not allowed", 0},
		{byName, "https://" + byName + "/201", "private address that --web-push-host", 0},
		{host, url + "/307", "HTTP 307", 1},
	} {
		requests.Store(0)
		failure := newPoster(test.allowed).Post(t.Context(), newPushKey(), exampleBrowser(test.endpoint), WebMessage{})
		if failure == nil || !strings.Contains(failure.Reason, test.reason) || requests.Load() != test.requests {
			t.Errorf("%+v: got %v after %d requests", test, failure, requests.Load())
		}
	}
}

func TestWebPostHasASignedAndReusedToken(t *testing.T) {
	headers := make(chan http.Header, 3)
	url, newPoster := mockService(t, func(r *http.Request) {
		must(io.Copy(io.Discard, r.Body))
		headers <- r.Header
	})
	poster, key := newPoster(strings.TrimPrefix(url, "https://")), newPushKey()
	for _, key := range []accounts.PushKey{key, key, newPushKey()} {
		if failure := poster.Post(t.Context(), key, exampleBrowser(url+"/201"), WebMessage{}); failure != nil {
			t.Fatal(failure)
		}
	}
	header := <-headers
	authorization := header.Get("Authorization")
	if again, afterReset := (<-headers).Get("Authorization"), (<-headers).Get("Authorization"); again != authorization || afterReset == again {
		t.Error("want the same token for the same key, and another for a new key")
	}
	if got := header.Get("TTL") + " " + header.Get("Urgency") + " " + header.Get("Content-Encoding"); got != "86400 high aes128gcm" {
		t.Errorf("got the headers %s", got)
	}
	parts := strings.Split(strings.TrimSuffix(strings.TrimPrefix(authorization, "vapid t="), ", k="+key.Public), ".")
	digest, signature := sha256.Sum256([]byte(parts[0]+"."+parts[1])), decode(parts[2])
	if !ecdsa.Verify(&key.Private.PublicKey, digest[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])) {
		t.Error("the signature is invalid")
	}
	var claims struct {
		Aud, Sub string
		Exp      int64
	}
	err := json.Unmarshal(decode(parts[1]), &claims)
	if left := time.Until(time.Unix(claims.Exp, 0)); err != nil || claims.Aud != url || claims.Sub != poster.webURL || left < time.Hour || left > tokenLifetime {
		t.Errorf("got the claims %+v, %v", claims, err)
	}
}

func TestFailuresAreRetriedUnlessThatIsUseless(t *testing.T) {
	later := time.Unix(100, 0)
	for name, test := range map[string]struct {
		failure *Failure
		retry   bool
		at      time.Time
	}{
		"accepted":    {},
		"gone":        {failure: &Failure{Gone: true}},
		"too large":   {failure: httpStatusFailure("b", answer{status: 413})},
		"limited":     {pausedFailure("a", answer{status: 429, retryAt: later}), true, later},
		"wrong token": {failure: httpStatusFailure("b", answer{status: 403}), retry: true},
		"down":        {failure: httpStatusFailure("b", answer{status: 500}), retry: true},
		"timed out":   {failure: unreachableFailure("b", io.EOF), retry: true},
	} {
		if got := test.failure.result(); got.Retry != test.retry || !got.RetryAt.Equal(test.at) {
			t.Errorf("%s: got %+v, want a retry: %t at %v", name, got, test.retry, test.at)
		}
	}
}

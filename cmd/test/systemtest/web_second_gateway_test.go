package systemtest

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongAnyGatewayTransfersFiles opens the page at one gateway, and sends its other requests to another.
func TestLongAnyGatewayTransfersFiles(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	first, second := startWeb(t, c.dir, c.router).addr("url"), startWeb(t, c.dir, c.router).addr("url")
	browser := newCookieBrowser(t, first)
	cookie := browser.signIn("web-roamer")
	atSecond := func(method, path, body string) (status int, text string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, second+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header = http.Header{"Origin": {second}, "Cookie": {cookie}}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		content, _ := io.ReadAll(response.Body) // The callers compare the text.
		return response.StatusCode, string(content)
	}
	expect := func(want int, method, path, body string) string {
		t.Helper()
		status, text := atSecond(method, path, body)
		if status != want {
			t.Fatalf("%s %s: got %d %s, want %d", method, path, status, text, want)
		}
		return text
	}

	friend := registerUsers(t, c.router, "web-roamer-2")["web-roamer-2"]
	drainEvents(friend)
	room := comms.Conversation("web-roamer", "web-roamer-2")
	last := postAll(t, friend, room, "send the minutes")
	send := params{"do": "send", "room": room, "id": "minutes", "isNew": true}
	uploaded := expect(http.StatusOK, "POST", "/files/"+room+"?user=web-roamer&id=minutes&name=a.txt", "the minutes")
	if err := json.Unmarshal([]byte(uploaded), &send); err != nil {
		t.Fatal(err)
	}
	page, frame := openSimulatedPageWithCookie(t, first, cookie, "web-roamer", room, "")
	for frame.Page == nil || frame.Page.User == "" {
		var err error
		if frame, err = page.next(); err != nil {
			t.Fatal(err)
		}
	}
	if err := page.send(send); err != nil {
		t.Fatal(err)
	}
	file := fmt.Sprintf("/files/%s/%d?user=", room, last+1)
	await(t, "the download", func() bool {
		_, text := atSecond("GET", file+"web-roamer", "")
		return text == "the minutes"
	})
	expect(http.StatusForbidden, "GET", file+"web-roamer-2", "")

	var content bytes.Buffer
	if err := png.Encode(&content, image.NewGray(image.Rect(0, 0, 8, 8))); err != nil {
		t.Fatal(err)
	}
	expect(http.StatusNoContent, "POST", "/picture?user=web-roamer", content.String())
	hash := sha256.Sum256(content.Bytes())
	picture := fmt.Sprintf("/pictures/web-roamer/%x", hash[:4])
	expect(http.StatusOK, "GET", picture, "")

	browser.post("/signout", "")
	for _, path := range []string{file + "web-roamer", picture} {
		await(t, "the rejection of "+path+" after the sign-out", func() bool {
			status, _ := atSecond("GET", path, "")
			return status == http.StatusForbidden
		})
	}
}

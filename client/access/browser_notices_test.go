package access

import "testing"

// The packages that create rejections test their own wording. These are the forms that advice can take.
func TestForBrowserOmitsAddressesAndCommandLines(t *testing.T) {
	for notice, want := range map[string]string{
		"router 127.0.0.1:8080: the name ada is blocked; ask an operator to unblock it": "the name ada is blocked; ask an operator to unblock it",
		"ada is not registered to you: router [::1]:8080: registration is closed":       "ada is not registered to you: registration is closed",
		"could not reach a.example:8080,10.0.0.2:8080: connection refused":              "could not reach the server: connection refused",
		"cannot reach router localhost:8080":                                            "cannot reach the server",
		"storage rejected the request (px status may show why); try again":              "storage rejected the request; try again",

		"#go has no owner yet; an operator can make you the owner with px room go owner ada": "#go has no owner yet; ask an operator",
		"no push to a.example; an operator can allow it with --push-host a.example":          "no push to a.example; ask an operator",

		"file uploads are off; an operator can enable them with --file-space (px help files)": "file uploads are off; ask an operator",
		"an invitation is required (px help moderation)":                                      "an invitation is required",

		"there is no room #ci; create it first with px create ci if it is to be public, or give a private room's full name with its ~ suffix": "there is no room #ci",

		"muted until 14:30 (px reconnects automatically)": "muted until 14:30 (px reconnects automatically)",
		"not a topic: https://ntfy.example:8443/abc":      "not a topic: https://ntfy.example:8443/abc",
		"": "",

		"usage: /unpin #NUMBER; /pins lists the numbers": "usage: /unpin #NUMBER; /pins lists the numbers",
	} {
		if got := ForBrowser(notice); got != want {
			t.Errorf("ForBrowser(%q)\n got %q\nwant %q", notice, got, want)
		}
	}
}

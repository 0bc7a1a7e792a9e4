package openid

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms/signon"
)

// faultyProvider returns a provider that issues tokens as no real one would. idClaims replace those of a valid token.
// userinfo is that endpoint's response, which fails and repeats the request's token if it is empty.
func faultyProvider(t *testing.T, idClaims, userinfo string, forged bool) *Provider {
	public, private, _ := ed25519.GenerateKey(nil)
	if forged {
		_, private, _ = ed25519.GenerateKey(nil)
	}
	encode := base64.RawURLEncoding.EncodeToString
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		issuer := "http://" + r.Host
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/keys":
			fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`, encode(public))
		case "/token":
			payload := fmt.Sprintf(`{"iss":%q,"aud":"px","sub":"1","nonce":"n","exp":%d%s}`, issuer, time.Now().Unix()+60, idClaims)
			signed := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(payload))
			fmt.Fprintf(w, `{"access_token":"access-secret","id_token":"%s.%s"}`, signed, encode(ed25519.Sign(private, []byte(signed))))
		case "/userinfo":
			if userinfo == "" {
				http.Error(w, r.Header.Get("Authorization"), http.StatusForbidden)
			}
			fmt.Fprint(w, userinfo)
		default:
			fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":"%[1]s/keys","token_endpoint":"%[1]s/token","userinfo_endpoint":"%[1]s/userinfo",
				"id_token_signing_alg_values_supported":["EdDSA"]}`, issuer)
		}
	}))
	t.Cleanup(server.Close)
	return New(Options{Issuer: server.URL, ClientID: "px", Allow: []Rule{{"groups", "staff"}}})
}

func TestWhichTokensAreAccepted(t *testing.T) {
	const staff = `,"groups":["staff"]`
	for name, test := range map[string]struct {
		idClaims, userinfo string
		forged             bool
		want               string // part of the error
	}{
		"valid, without userinfo": {idClaims: staff},
		"groups in userinfo":      {userinfo: `{"sub":"1"` + staff + `}`},
		"several audiences":       {idClaims: staff + `,"aud":["other","px"],"azp":"px"`},
		"forged":                  {idClaims: staff, forged: true, want: "signature"},
		"wrong audience":          {idClaims: staff + `,"aud":"other"`, want: `"aud" is ["other"]`},
		"for another client":      {idClaims: staff + `,"aud":["other","px"],"azp":"other"`, want: `"azp"`},
		"wrong issuer":            {idClaims: staff + `,"iss":"https://id.example.org"`, want: "different provider"},
		"wrong nonce":             {idClaims: staff + `,"nonce":"other"`, want: `"nonce"`},
		"expired":                 {idClaims: staff + fmt.Sprint(`,"exp":`, time.Now().Unix()-600), want: `"exp"`},
		"no subject":              {idClaims: staff + `,"sub":""`, want: `"sub"`},
		"another user's userinfo": {userinfo: `{"sub":"2"` + staff + `}`, want: `"sub" differs`},
		"userinfo is needed":      {want: "userinfo endpoint failed: 403 Forbidden: Bearer (hidden)"},
		"the token decides":       {idClaims: `,"groups":[]`, userinfo: `{"sub":"1"` + staff + `}`, want: `"groups" is []`},
	} {
		id, err := faultyProvider(t, test.idClaims, test.userinfo, test.forged).Identify(t.Context(), "code", signon.Attempt{Nonce: "n", Verifier: "verifier"})
		if test.want == "" && (err != nil || id.Subject != "1") || test.want != "" && !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %+v, %v; want the error %q", name, id, err, test.want)
		}
	}
}

func TestNewLoginMustFollowItsRequest(t *testing.T) {
	const issued = `,"groups":["staff"],"iat":100000` // The provider's clock does not matter.
	hourAgo := time.Now().Add(-time.Hour)
	for name, test := range map[string]struct {
		authTime   string
		switchedAt time.Time
		isAccepted bool
	}{
		"not requested":     {`,"auth_time":1`, time.Time{}, true},
		"unknown":           {`,"auth_time":0`, hourAgo, true},
		"not stated":        {"", hourAgo, true},
		"after the request": {`,"auth_time":96400`, hourAgo, true},
		"before it":         {`,"auth_time":92800`, hourAgo, false},
	} {
		_, err := faultyProvider(t, issued+test.authTime, "", false).Identify(t.Context(), "code", signon.Attempt{Nonce: "n", SwitchedAt: test.switchedAt})
		if (err == nil) != test.isAccepted || err != nil && !strings.Contains(err.Error(), "auth_time") {
			t.Errorf("%s: got the error %v", name, err)
		}
	}
}

func TestCheckFailsOnlyIfTheClientIsAtFault(t *testing.T) {
	for name, test := range map[string]struct {
		status     int
		code, want string
	}{
		"the standard":             {400, "invalid_grant", "valid"},
		"Glewlwyd":                 {403, "invalid_code", "valid"},
		"Gitea":                    {400, "unauthorized_client", "warning"},
		"Gitea, unknown client":    {400, "invalid_client", "error"},
		"Glewlwyd, a wrong secret": {403, "unauthorized_client", "error"},
		"a wrong secret":           {401, "unauthorized_client", "error"},
		"a proxy":                  {403, "", "error"},
		"an outage":                {500, "server_error", "error"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.URL.Path == "/token" {
				w.WriteHeader(test.status)
				fmt.Fprintf(w, `{"error":%q}`, test.code)
				return
			}
			fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":"%[1]s/keys","token_endpoint":"%[1]s/token","keys":[{}]}`, "http://"+r.Host)
		}))
		t.Cleanup(server.Close)
		warning, err := New(Options{Issuer: server.URL, ClientID: "px", ClientSecret: "secret"}).Check(t.Context())
		got := "valid"
		if err != nil {
			got = "error"
		} else if warning != nil {
			got = "warning"
		}
		if got != test.want {
			t.Errorf("%s: got %v and %v, want %s", name, warning, err, test.want)
		}
	}
}

func TestRules(t *testing.T) {
	for _, test := range []struct {
		rule, token, userinfo string
		want                  bool
	}{
		{"groups=staff", `{"groups":["a","staff"]}`, `{}`, true},
		{"groups=staff", `{"groups":"staff"}`, `{}`, true},
		{"groups=staff", `{"groups":["staffers","Staff"]}`, `{}`, false},
		{"groups=null", `{"groups":null}`, `{}`, false},
		{"groups=cn%3Dstaff%2Cou%3Dgroups", `{"groups":["cn=staff,ou=groups"]}`, `{}`, true},
		{"realm_access.roles=chat", `{"realm_access":{"roles":["chat"]}}`, `{}`, true},
		{"https://example.org/roles=chat", `{"https://example.org/roles":{"chat":{}}}`, `{}`, true},
		{"access.chat.example.org.roles=a", `{"access":{"chat":{},"chat.example.org":{"roles":["a"]}}}`, `{}`, true},
		{"employee=true", `{"employee":true}`, `{}`, true},
		{"email=ada@example.org", `{"email":"Ada@example.org","email_verified":true}`, `{}`, true},
		{"email=@example.org", `{"email":"ada@example.org","email_verified":"true"}`, `{}`, true},
		{"email=@example.org", `{"email":"ada@example.org"}`, `{"email":"ada@example.org","email_verified":true}`, true},
		{"email=@example.org", `{"email":"ada@example.org"}`, `{"email":"eve@example.com","email_verified":true}`, false},
		{"email=@example.org", `{"email_verified":true}`, `{"email":"ada@example.org"}`, false},
		{"email=@example.org", `{"email":"ada@example.org","email_verified":false}`, `{}`, false},
		{"email=@example.org", `{"email":"ada@example.org@example.com","email_verified":true}`, `{}`, false},
		{"email=@kiosk.example", `{"email":"eve@\u212aiosk.example","email_verified":true}`, `{}`, false},
	} {
		var user, info claims
		rule, err := ParseRule(test.rule)
		if err != nil || json.Unmarshal([]byte(test.token), &user) != nil || json.Unmarshal([]byte(test.userinfo), &info) != nil || user.merge(info) != nil {
			t.Fatalf("%+v: %v", test, err)
		}
		if err := user.check(rule); (err == nil) != test.want {
			t.Errorf("%+v: got %v", test, err)
		}
	}
	for _, text := range []string{"", "staff", "=staff", "groups=", "groups=cn=staff", "groups=100%"} {
		if rule, err := ParseRule(text); err == nil {
			t.Errorf("%q: got %+v", text, rule)
		}
	}
}

func TestWithheldGroupsLeaveTheRoleUnchanged(t *testing.T) {
	for token, want := range map[string]string{
		`{"sub":"1","_claim_names":{"groups":"src1"}}`: signon.RoleUnchanged,
		`{"sub":"1","hasgroups":true}`:                 signon.RoleUnchanged,
		`{"sub":"1","_claim_names":{"other":"src1"}}`:  signon.RoleMember,
		`{"sub":"1","hasgroups":true,"groups":[]}`:     signon.RoleMember,
	} {
		var user claims
		if err := json.Unmarshal([]byte(token), &user); err != nil {
			t.Fatal(err)
		}
		if id, err := user.identity(Options{Operator: []Rule{{"groups", "admins"}}}, scopes{}); err != nil || id.Role != want {
			t.Errorf("%s: got %q, %v; want the role %q", token, id.Role, err, want)
		}
	}
}

func TestExternalRulesFailClosed(t *testing.T) {
	opts := Options{External: []Rule{{"groups", "contractors"}, {"email", "@partner.example"}}}
	for token, want := range map[string]string{
		`{"sub":"1","groups":["staff"]}`:                                   "member",
		`{"sub":"1"}`:                                                      "member",
		`{"sub":"1","groups":["staff","contractors"]}`:                     "external",
		`{"sub":"1","email":"eve@partner.example","email_verified":true}`:  "external",
		`{"sub":"1","email":"eve@partner.example","email_verified":false}`: "external",
		`{"sub":"1","hasgroups":true}`:                                     "rejected",
		`{"sub":"1","hasgroups":true,"email":"eve@partner.example"}`:       "external",
	} {
		var user claims
		if err := json.Unmarshal([]byte(token), &user); err != nil {
			t.Fatal(err)
		}
		got := "member"
		if id, err := user.identity(opts, scopes{}); err != nil {
			got = "rejected"
		} else if id.External {
			got = "external"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", token, got, want)
		}
	}
}

func TestEitherMethodOfClientAuthenticationWorks(t *testing.T) {
	for wantsHeader, wantRejections := range map[bool]int32{true: 0, false: 1} {
		var rejections atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if _, _, hasHeader := r.BasicAuth(); hasHeader != wantsHeader {
				rejections.Add(1)
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, `{"access_token":"a"}`)
		}))
		t.Cleanup(server.Close)
		p := New(Options{ClientSecret: "a+b/c=="})
		d := &discovery{methods: []string{"client_secret_basic", "client_secret_post"}}
		d.oauth.ClientID, d.oauth.ClientSecret, d.oauth.Endpoint.TokenURL = "px", p.opts.ClientSecret, server.URL
		for range 2 {
			if _, err := p.exchange(t.Context(), d, "code", "verifier"); err != nil {
				t.Errorf("header %t: %v", wantsHeader, err)
			}
		}
		if got := rejections.Load(); got != wantRejections {
			t.Errorf("header %t: got %d rejections, want %d", wantsHeader, got, wantRejections)
		}
	}
}

func FuzzClaims(f *testing.F) {
	f.Add("a.b=c", `{"sub":"1","a":{"b":["c",1,null,[]]},"preferred_username":"José@example.org"}`)
	f.Fuzz(func(t *testing.T, text, token string) {
		var user claims
		rule, err := ParseRule(text)
		if err != nil || json.Unmarshal([]byte(token), &user) != nil {
			return
		}
		if id, err := user.identity(Options{Issuer: "i", Allow: []Rule{rule}}, scopes{}); err == nil && (id.Subject == "" || user.check(rule) != nil) {
			t.Errorf("admitted %+v", id)
		}
	})
}

// TestNoRuleIsAppliedWithoutItsClaims finds the lists of rules by reflection, so that it also covers a new list.
func TestNoRuleIsAppliedWithoutItsClaims(t *testing.T) {
	const group, email = `,"groups":["a"]`, `,"email":"eve@example.org"`
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Options]()) {
		if field.Type != reflect.TypeFor[[]Rule]() {
			continue
		}
		for name, test := range map[string]struct {
			rule               Rule
			idClaims, userinfo string
			fails              bool
		}{
			"in the token":            {Rule{"groups", "a"}, group, "", false},
			"in userinfo":             {Rule{"groups", "a"}, "", `{"sub":"1"` + group + `}`, false},
			"absent":                  {Rule{"groups", "a"}, "", `{"sub":"1"}`, field.Name == "Allow"},
			"userinfo fails":          {Rule{"groups", "a"}, "", "", true},
			"userinfo is invalid":     {Rule{"groups", "a"}, "", "<html>", true},
			"verification is unknown": {Rule{"email", "@example.org"}, email, "", field.Name != "External"},
		} {
			p := faultyProvider(t, test.idClaims, test.userinfo, false)
			p.opts.Allow = nil
			reflect.ValueOf(&p.opts).Elem().FieldByIndex(field.Index).Set(reflect.ValueOf([]Rule{test.rule}))
			if id, err := p.Identify(t.Context(), "code", signon.Attempt{Nonce: "n", Verifier: "verifier"}); (err != nil) != test.fails {
				t.Errorf("%s, %s: got %+v, %v; want a failure: %t", field.Name, name, id, err, test.fails)
			}
		}
	}
}

func TestIDTokenDoesNotHideAnExternalUser(t *testing.T) {
	for groups, userinfo := range map[string]string{`["all"]`: `{"sub":"1","groups":["all","contractors"]}`, `[]`: "", `""`: ""} {
		p := faultyProvider(t, `,"groups":`+groups, userinfo, false)
		p.opts.Allow, p.opts.External = nil, []Rule{{"groups", "contractors"}}
		id, err := p.Identify(t.Context(), "code", signon.Attempt{Nonce: "n", Verifier: "verifier"})
		if fails := userinfo == ""; (err != nil) != fails || id.External == fails {
			t.Errorf("userinfo %q: got %+v, %v", userinfo, id, err)
		}
	}
}

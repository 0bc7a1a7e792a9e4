// Package openid signs users in at an OpenID Connect provider, with the authorization code flow and PKCE. It keeps no
// state about a sign-in, and no token leaves it, not even in an error. Errors name the flag or claim at fault.
package openid

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"positivity-exchange/comms/signon"
	"positivity-exchange/resources/textfile"
)

const (
	requestTimeout = 10 * time.Second
	// discoveryLifetime is how long the provider's configuration is reused. An unknown signing key is fetched at once.
	discoveryLifetime = 5 * time.Minute
	// clockTolerance is how far the provider's clock may be behind. Some ID tokens last only a minute.
	clockTolerance = 5 * time.Minute
	// switchMaxAge is the parameter max_age, in seconds, when the user must log in again. It makes providers send the
	// claim auth_time, and Glewlwyd ask for the password. Glewlwyd rejects 0, and a time that is shorter than the login
	// may repeat that endlessly.
	switchMaxAge = "120"
	// loginTolerance covers rounding, and the difference between the clocks of two gateways.
	loginTolerance = 3 * time.Second
	maxErrorLength = 400
)

// Options configures a Provider.
type Options struct {
	Issuer       string
	ClientID     string
	ClientSecret string // empty for a public client
	RedirectURL  string
	Scopes       []string // empty: see chooseScopes

	PreviousIssuer string // see signon.Identity

	Allow    []Rule // a user must match one; empty: everyone may sign in
	Operator []Rule // a user who matches one is an operator; empty: sign-ins leave the role alone
	External []Rule // a user who matches one gets an external account
}

func (o Options) rules() []Rule { return slices.Concat(o.Allow, o.Operator, o.External) }

// Provider is an OpenID Connect provider. It is first contacted when it is needed, so gateways start during its outage.
type Provider struct {
	opts   Options
	client *http.Client
	cached atomic.Pointer[discovery]

	acceptsParams atomic.Bool // the last method that the provider accepted is client_secret_post
}

// discovery is the provider's configuration.
type discovery struct {
	*oidc.Provider
	oauth   oauth2.Config
	scopes  scopes
	keysURL string
	methods []string // of client authentication
	expires time.Time
}

// New returns a provider.
func New(opts Options) *Provider {
	return &Provider{opts: opts, client: &http.Client{Timeout: requestTimeout}}
}

func (p *Provider) discover(ctx context.Context) (*discovery, error) {
	if d := p.cached.Load(); d != nil && time.Now().Before(d.expires) {
		return d, nil
	}
	var listed struct {
		KeysURL string   `json:"jwks_uri"`
		Methods []string `json:"token_endpoint_auth_methods_supported"`
		Scopes  []string `json:"scopes_supported"`
	}
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, p.client), p.opts.Issuer)
	if mismatch, is := errors.AsType[*oidc.IssuerMismatchError](err); is {
		return nil, fmt.Errorf("the provider's issuer is %q, but --oidc-issuer is %q; they must be identical", mismatch.Discovered, p.opts.Issuer)
	}
	if err == nil {
		err = provider.Claims(&listed)
	}
	if err != nil {
		return nil, redact(fmt.Errorf("cannot read the configuration of the provider at --oidc-issuer %s: %w", p.opts.Issuer, err))
	}
	d := &discovery{Provider: provider, keysURL: listed.KeysURL, methods: listed.Methods, expires: time.Now().Add(discoveryLifetime)}
	d.scopes = chooseScopes(p.opts, listed.Scopes)
	d.oauth = oauth2.Config{
		ClientID: p.opts.ClientID, ClientSecret: p.opts.ClientSecret, Endpoint: provider.Endpoint(),
		RedirectURL: p.opts.RedirectURL,
	}
	p.cached.Store(d)
	return d, nil
}

// authStyles returns the methods of client authentication to try. The header is the standard's default.
func (p *Provider) authStyles(methods []string) []oauth2.AuthStyle {
	hasHeader, hasParams := slices.Contains(methods, "client_secret_basic"), slices.Contains(methods, "client_secret_post")
	switch {
	case p.opts.ClientSecret == "", hasParams && !hasHeader:
		return []oauth2.AuthStyle{oauth2.AuthStyleInParams}
	case !hasParams:
		return []oauth2.AuthStyle{oauth2.AuthStyleInHeader}
	case p.acceptsParams.Load():
		return []oauth2.AuthStyle{oauth2.AuthStyleInParams, oauth2.AuthStyleInHeader}
	}
	return []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams}
}

// exchange redeems a code. A provider may list both methods of client authentication and accept only one, or fail to
// decode a secret in the header. The accepted method is remembered, because a rejection may invalidate the code.
func (p *Provider) exchange(ctx context.Context, d *discovery, code, verifier string) (token *oauth2.Token, err error) {
	config := d.oauth
	for _, style := range p.authStyles(d.methods) {
		config.Endpoint.AuthStyle = style
		token, err = config.Exchange(oidc.ClientContext(ctx, p.client), code, oauth2.VerifierOption(verifier))
		if rejected, is := errors.AsType[*oauth2.RetrieveError](err); !is || !rejectsClient(rejected) {
			p.acceptsParams.Store(style == oauth2.AuthStyleInParams)
			break
		}
	}
	return token, err
}

// scopesOf returns the scopes that an attempt requests.
func (d *discovery) scopesOf(attempt signon.Attempt) scopes {
	if attempt.StandardScopes {
		return d.scopes.reduced()
	}
	return d.scopes
}

// LoginURL returns the provider's page at which a sign-in begins.
func (p *Provider) LoginURL(ctx context.Context, attempt signon.Attempt) (string, error) {
	d, err := p.discover(ctx)
	if err != nil {
		return "", err
	}
	options := []oauth2.AuthCodeOption{oidc.Nonce(attempt.Nonce), oauth2.S256ChallengeOption(attempt.Verifier)}
	switch switchUser := !attempt.SwitchedAt.IsZero(); {
	case switchUser && p.isGoogle():
		options = append(options, oauth2.SetAuthURLParam("prompt", "select_account"))
	case switchUser:
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", switchMaxAge))
	}
	config := d.oauth
	config.Scopes = d.scopesOf(attempt).requested
	return config.AuthCodeURL(attempt.State, options...), nil
}

// isGoogle reports whether the provider is the one that cannot be asked for a new login.
func (p *Provider) isGoogle() bool { return p.opts.Issuer == "https://accounts.google.com" }

// Identify redeems the code with which the provider has sent a browser back, and applies the rules to the user's claims.
func (p *Provider) Identify(ctx context.Context, code string, attempt signon.Attempt) (signon.Identity, error) {
	d, err := p.discover(ctx)
	if err != nil {
		return signon.Identity{}, err
	}
	ctx = oidc.ClientContext(ctx, p.client)
	token, err := p.exchange(ctx, d, code, attempt.Verifier)
	if err != nil {
		return signon.Identity{}, redact(p.explainExchange(err), p.opts.ClientSecret, code, attempt.Verifier)
	}
	idToken, _ := token.Extra("id_token").(string)
	user, err := p.verify(ctx, d, idToken, attempt.Nonce)
	if err == nil && !attempt.SwitchedAt.IsZero() && !p.isGoogle() {
		err = user.checkLoginAge(time.Since(attempt.SwitchedAt) + loginTolerance)
	}
	var info claims
	if err == nil {
		info, err = p.addUserInfo(ctx, d, token, user)
	}
	if err != nil {
		return signon.Identity{}, redact(err, p.opts.ClientSecret, idToken, token.AccessToken)
	}
	id, err := user.identity(p.opts, d.scopesOf(attempt))
	if err == nil && !id.External { // The ID token may have a shorter list, which hides that of the userinfo endpoint.
		id.External, _ = info.isExternal(p.opts.External)
	}
	return id, redact(err)
}

// explainExchange describes a failure at the token endpoint. It omits the response's body, which may hold tokens.
func (p *Provider) explainExchange(err error) error {
	rejected, is := errors.AsType[*oauth2.RetrieveError](err)
	if !is {
		return fmt.Errorf("cannot get a token from the provider: %w", err)
	}
	reason := strings.TrimSuffix(cmp.Or(rejected.ErrorCode, rejected.Response.Status)+": "+rejected.ErrorDescription, ": ")
	if rejectsClient(rejected) {
		return fmt.Errorf("the provider rejects --oidc-client-id, the secret in --oidc-client-secret-file or the redirect URI %s (%s)", p.opts.RedirectURL, reason)
	}
	return fmt.Errorf("the provider issued no token (%s)", reason)
}

func rejectsClient(e *oauth2.RetrieveError) bool {
	return e.ErrorCode == "invalid_client" || e.ErrorCode == "unauthorized_client" || e.Response.StatusCode == http.StatusUnauthorized
}

// verify returns the claims of an ID token that was issued for this sign-in.
func (p *Provider) verify(ctx context.Context, d *discovery, idToken, nonce string) (user claims, err error) {
	if idToken == "" {
		return nil, errors.New(`the provider issued no ID token; --oidc-scopes must include "openid"`)
	}
	// The library's check of the expiry allows for no difference between the clocks.
	token, err := d.Verifier(&oidc.Config{SkipClientIDCheck: true, SkipExpiryCheck: true}).Verify(ctx, idToken)
	if err == nil {
		err = token.Claims(&user)
	}
	switch id := p.opts.ClientID; {
	case err != nil:
		return nil, fmt.Errorf("the provider's ID token is invalid; it must be unencrypted, and signed with a published key: %w", err)
	case !slices.Contains(token.Audience, id):
		return nil, fmt.Errorf(`the claim "aud" is %q, but --oidc-client-id is %q`, token.Audience, id)
	case cmp.Or(user.text("azp"), id) != id:
		return nil, fmt.Errorf(`the claim "azp" is %q, but --oidc-client-id is %q`, user.text("azp"), id)
	case token.Nonce != nonce:
		return nil, errors.New(`the claim "nonce" belongs to another sign-in`)
	case time.Since(token.Expiry) > clockTolerance:
		return nil, fmt.Errorf(`the claim "exp" is %s in the past; check the clocks of px and of the provider`, time.Since(token.Expiry).Round(time.Second))
	}
	return user, nil
}

// addUserInfo adds the claims that only the userinfo endpoint has, and returns all of that endpoint's claims. Its failure
// matters only if a rule needs them.
func (p *Provider) addUserInfo(ctx context.Context, d *discovery, token *oauth2.Token, user claims) (claims, error) {
	if d.UserInfoEndpoint() == "" {
		return nil, nil
	}
	var more claims
	info, err := d.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err == nil {
		err = info.Claims(&more)
	}
	if err == nil {
		return more, user.merge(more)
	}
	for _, rule := range p.opts.rules() {
		needed := []string{rule.Claim}
		// Without the verification, an operator would lose the role.
		if rule.Claim == "email" && slices.Contains(p.opts.Operator, rule) && matchesEmail(user.text("email"), rule.Value) {
			needed = append(needed, "email_verified")
		}
		for _, claim := range needed {
			values, found := user.values(claim)
			if isEmpty := strings.TrimSpace(strings.Join(values, "")) == ""; !found || (isEmpty && slices.Contains(p.opts.External, rule)) {
				return nil, fmt.Errorf("the ID token lacks the claim %q, and the provider's userinfo endpoint failed: %w", claim, err)
			}
		}
	}
	return nil, nil
}

// Check reads the provider's configuration and keys, and tests the client's credentials with a code that is invalid. Some
// providers reject the code first. Others, such as Gitea, have one error for both, which is returned as a warning.
func (p *Provider) Check(ctx context.Context) (warning, err error) {
	d, err := p.discover(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.checkKeys(ctx, d.keysURL); err != nil {
		return nil, redact(fmt.Errorf("cannot read the signing keys of the provider at %s: %w", d.keysURL, err))
	}
	_, err = p.exchange(ctx, d, "px-check-config", oauth2.GenerateVerifier())
	if err == nil {
		return nil, nil
	}
	if rejected, is := errors.AsType[*oauth2.RetrieveError](err); is {
		status, code := rejected.Response.StatusCode, rejected.ErrorCode
		// Glewlwyd uses status 403. Without an error code, that status is from a proxy.
		mayBeAboutCode := status == http.StatusBadRequest || (status == http.StatusForbidden && code != "")
		switch {
		case mayBeAboutCode && !rejectsClient(rejected):
			return nil, nil
		case status == http.StatusBadRequest && code == "unauthorized_client":
			const format = "the provider rejects either the client or only the test's invented code (%s: %s)"
			return redact(fmt.Errorf(format, code, rejected.ErrorDescription), p.opts.ClientSecret), nil
		}
	}
	return nil, redact(p.explainExchange(err), p.opts.ClientSecret)
}

// ScopeWarnings describes each scope that a rule needs, and that Options.Scopes omits.
func (p *Provider) ScopeWarnings(ctx context.Context) (warnings []string, err error) {
	d, err := p.discover(ctx)
	if err != nil {
		return nil, err
	}
	for _, rule := range p.opts.rules() {
		warning := fmt.Sprintf("--oidc-scopes omits %q, so the provider may send no claim %q", rule.scope(), rule.Claim)
		if slices.ContainsFunc(p.opts.External, func(external Rule) bool { return external.Claim == rule.Claim }) {
			warning += ", and a new account without that claim is external"
		}
		warning += "; add the scope, or remove the flag"
		if d.scopes.omits(rule) && !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}
	return warnings, nil
}

func (p *Provider) checkKeys(ctx context.Context, address string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var set struct{ Keys []json.RawMessage }
	if json.NewDecoder(response.Body).Decode(&set) != nil || len(set.Keys) == 0 {
		return fmt.Errorf("the response (%s) has no key; choose a signing key for this client at the provider", response.Status)
	}
	return nil
}

// redact returns err as one short line without the secrets, which a provider's response may repeat.
func redact(err error, secrets ...string) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "(hidden)")
		}
	}
	return errors.New(textfile.Shorten(strings.Join(strings.Fields(text), " "), maxErrorLength, ""))
}

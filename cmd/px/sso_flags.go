package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/web"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/openid"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/resources/textfile"
)

// oidcFlags returns the flags of the web gateway for its single sign-on provider.
func oidcFlags() []cli.Flag {
	rules := func(name, usage string) cli.Flag {
		return &cli.StringSliceFlag{Name: name, Usage: usage, EnvVars: []string{cmdline.EnvName(name)}}
	}
	return cmdline.Group("Single sign-on",
		cmdline.StringFlag("oidc-issuer", "", "let users sign in at the OpenID Connect provider with the issuer `URL`. See px help sso.md (default: off)"),
		cmdline.StringFlag("oidc-previous-issuer", "", "earlier issuer `URL` of the same provider; its users keep their accounts (default: off)"),
		cmdline.StringFlag("oidc-client-id", "", "`ID` under which px is registered at the provider"),
		cmdline.FileFlag("oidc-client-secret-file", "`FILE` with the client secret (default: none, for a public client)"),
		cmdline.StringFlag("oidc-scopes", "", "`SCOPES` to request, separated by spaces "+
			"(default: openid, profile, email, and the provider's scopes for the claims in the rules)"),
		rules("oidc-allow", "admit the users who match `CLAIM=VALUE`, or \"any\" for everyone whom the provider authenticates; required, and may be repeated"),
		rules("oidc-operator", "at each sign-in, grant the operator role to the users who match `CLAIM=VALUE`, and revoke it from all others; may be repeated (default: off)"),
		rules("oidc-external", "give an external account to the admitted users who match `CLAIM=VALUE`; may be repeated (default: off)"),
	)
}

// newProvider returns the provider in the flags, or nil. urlFlag names the flag that has the gateway's public URL.
func newProvider(c *cli.Context, urlFlag string, public *url.URL) (*openid.Provider, error) {
	opts := openid.Options{Issuer: c.String("oidc-issuer"), ClientID: c.String("oidc-client-id")}
	opts.Scopes = strings.Fields(strings.ReplaceAll(c.String("oidc-scopes"), ",", " "))
	issuer, err := url.Parse(opts.Issuer)
	switch {
	case opts.Issuer == "off", opts.Issuer == "" && opts.ClientID == "":
		return nil, nil
	case opts.Issuer == "":
		return nil, cmdline.Usagef("--oidc-client-id requires --oidc-issuer")
	case err != nil || issuer.Host == "" || issuer.Scheme != "https" && (issuer.Scheme != "http" || !cmdline.IsLocalhost(issuer)):
		return nil, cmdline.Usagef("--oidc-issuer %q: use the provider's issuer URL, which starts with https://", opts.Issuer)
	case strings.Contains(issuer.Path, "/.well-known/"):
		return nil, cmdline.Usagef("--oidc-issuer %q: omit the part from /.well-known/ on", opts.Issuer)
	case public == nil:
		return nil, cmdline.Usagef("--oidc-issuer requires --%s, to which the provider sends users back", urlFlag)
	case opts.ClientID == "":
		return nil, cmdline.Usagef("--oidc-issuer requires --oidc-client-id")
	case len(opts.Scopes) > 0 && !slices.Contains(opts.Scopes, "openid"):
		return nil, cmdline.Usagef(`--oidc-scopes must include "openid"`)
	}
	if previous := c.String("oidc-previous-issuer"); previous != "off" {
		opts.PreviousIssuer = previous
	}
	opts.RedirectURL = public.String() + web.CallbackPath
	if opts.Allow, err = parseRules(c, "oidc-allow", "any"); err != nil {
		return nil, err
	}
	if len(opts.Allow) == 0 && !slices.Equal(c.StringSlice("oidc-allow"), []string{"any"}) {
		return nil, cmdline.Usagef("--oidc-issuer requires --oidc-allow, because some providers authenticate everyone: use CLAIM=VALUE, such as groups=staff, or any")
	}
	if opts.Operator, err = parseRules(c, "oidc-operator", "off"); err != nil {
		return nil, err
	}
	if opts.External, err = parseRules(c, "oidc-external", "off"); err != nil {
		return nil, err
	}
	if opts.ClientSecret, err = readClientSecret(c.String("oidc-client-secret-file")); err != nil {
		return nil, err
	}
	return openid.New(opts), nil
}

// parseRules returns the rules in a flag. It returns none if the flag has only the word none.
func parseRules(c *cli.Context, flag, none string) (rules []openid.Rule, err error) {
	texts := slices.DeleteFunc(slices.Clone(c.StringSlice(flag)), func(text string) bool { return text == "" })
	if slices.Equal(texts, []string{none}) {
		return nil, nil
	}
	for _, text := range texts {
		rule, err := openid.ParseRule(text)
		if err != nil {
			return nil, cmdline.Usagef("--%s %q: %v", flag, text, err)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

// readClientSecret returns the secret in a file, or "" without a path. Errors omit the path, which may be a secret that
// was passed by mistake.
func readClientSecret(path string) (string, error) {
	if path == "" || path == "off" {
		return "", nil
	}
	text, err := textfile.Read(path)
	if failed, is := errors.AsType[*fs.PathError](err); is {
		return "", cmdline.Usagef("cannot read --oidc-client-secret-file: %v; use the path of a file that has only the secret", failed.Err)
	}
	if err != nil {
		return "", cmdline.Usagef("cannot read --oidc-client-secret-file: %v", errors.Unwrap(err))
	}
	secret := strings.TrimSpace(string(text))
	if secret == "" || strings.ContainsAny(secret, "\r\n") {
		return "", cmdline.Usagef("--oidc-client-secret-file must have one line, with the secret")
	}
	return secret, nil
}

// checkProvider contacts the provider for --check-config, if there is one.
func checkProvider(c *cli.Context, opts webd.Options) error {
	if opts.Provider == nil {
		return nil
	}
	warning, err := opts.Provider.Check(c.Context)
	if err != nil {
		return err
	}
	warnings, err := opts.Provider.ScopeWarnings(c.Context)
	if err != nil {
		return err
	}
	if warning != nil {
		warnings = append(warnings, warning.Error())
	}
	for _, text := range warnings {
		fmt.Fprintln(c.App.ErrWriter, "px: warning:", text)
	}
	_, err = fmt.Fprintf(c.App.ErrWriter, "px: the provider responds; only a sign-in proves the client secret and the redirect URI %s\n", opts.URL.String()+web.CallbackPath)
	return err
}

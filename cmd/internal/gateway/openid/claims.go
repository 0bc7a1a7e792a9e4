package openid

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/signon"
	"positivity-exchange/resources/textfile"
)

// Rule matches the users whose claim has a value.
type Rule struct{ Claim, Value string }

// ParseRule parses CLAIM=VALUE. Commas separate the values of a flag, so a value has them percent-encoded. It must also
// encode "=": otherwise the parts of an LDAP name would become rules of their own.
func ParseRule(text string) (Rule, error) {
	claim, encoded, _ := strings.Cut(strings.TrimSpace(text), "=")
	value, err := url.PathUnescape(encoded)
	switch {
	case claim == "" || encoded == "":
		return Rule{}, errors.New("use CLAIM=VALUE, such as groups=staff")
	case err != nil || strings.Contains(encoded, "="):
		return Rule{}, errors.New(`in the value, write "=" as %3D, "," as %2C and "%" as %25`)
	}
	return Rule{claim, value}, nil
}

// claims are what a provider states about a user.
type claims map[string]json.RawMessage

// text returns a claim that is a string, or "".
func (c claims) text(name string) (text string) {
	if json.Unmarshal(c[name], &text) != nil {
		return ""
	}
	return text
}

// values returns a claim's value, the elements of a list, or the keys of an object. Dots in name select nested claims,
// but may also be part of a name at any level.
func (c claims) values(name string) (values []string, found bool) {
	if raw, found := c[name]; found {
		return flatten(raw), true
	}
	for i, r := range name {
		var nested claims
		if r != '.' || json.Unmarshal(c[name[:i]], &nested) != nil {
			continue
		}
		if values, found := nested.values(name[i+1:]); found {
			return values, true
		}
	}
	return nil, false
}

// withholds reports whether the provider has only referred to a rule's claim, as Entra ID does for too many groups.
func (c claims) withholds(rule Rule) bool {
	_, found := c.values(rule.Claim)
	_, isElsewhere := c.values("_claim_names." + rule.Claim)
	_, hasGroups := c["hasgroups"]
	return !found && (isElsewhere || (hasGroups && rule.Claim == "groups"))
}

func flatten(raw json.RawMessage) (values []string) {
	var text string
	var list []json.RawMessage
	var object claims
	switch {
	case json.Unmarshal(raw, &list) == nil: // also null
		for _, element := range list {
			if len(element) > 0 && element[0] != '{' && element[0] != '[' {
				values = append(values, flatten(element)...)
			}
		}
		return values
	case json.Unmarshal(raw, &text) == nil:
		return []string{text}
	case json.Unmarshal(raw, &object) == nil:
		return slices.Sorted(maps.Keys(object))
	}
	return []string{string(raw)} // a number or a Boolean
}

// checkLoginAge fails if the user has logged in at the provider longer than limit ago, as far as an ID token tells. Both
// claims are from the provider's clock. Glewlwyd sends 0 for an unknown time.
func (c claims) checkLoginAge(limit time.Duration) error {
	var loggedIn, issued float64
	if json.Unmarshal(c["auth_time"], &loggedIn) != nil || json.Unmarshal(c["iat"], &issued) != nil {
		return nil
	}
	if loggedIn > 0 && issued-loggedIn > limit.Seconds() {
		return errors.New(`the provider has reused an earlier login (claim "auth_time"); sign out there, and try again`)
	}
	return nil
}

// merge adds the claims from the userinfo endpoint that the ID token lacks.
func (c claims) merge(info claims) error {
	if info.text("sub") != c.text("sub") {
		return errors.New(`the claim "sub" differs between the ID token and the userinfo endpoint`)
	}
	switch _, hasEmail := c["email"]; { // The verification belongs to the address that came with it.
	case !hasEmail:
		delete(c, "email_verified")
	case info.text("email") != c.text("email"):
		delete(info, "email_verified")
	}
	for name, value := range info {
		if _, has := c[name]; !has {
			c[name] = value
		}
	}
	return nil
}

// check returns nil if the user matches a rule, and otherwise describes the claim.
func (c claims) check(rule Rule) error {
	values, found := c.values(rule.Claim)
	verified, _ := c.values("email_verified")
	switch {
	case c.withholds(rule):
		return fmt.Errorf("the provider withholds the claim %q, which has too many values; match a role instead", rule.Claim)
	case !found:
		return fmt.Errorf("the provider sent no claim %q (see --oidc-scopes)", rule.Claim)
	case rule.Claim == "email" && !slices.Equal(verified, []string{"true"}):
		return errors.New(`the claim "email_verified" is not true`)
	case rule.Claim == "email" && matchesEmail(c.text("email"), rule.Value):
		return nil
	case rule.Claim != "email" && slices.Contains(values, rule.Value):
		return nil
	}
	return fmt.Errorf("the claim %q is %q", rule.Claim, values)
}

// matchesEmail reports whether an address is the wanted one, or belongs to the wanted "@DOMAIN". Only ASCII letters
// are compared without case, because Unicode folds other characters into them.
func matchesEmail(address, wanted string) bool {
	if at := strings.LastIndex(address, "@"); at >= 0 && strings.HasPrefix(wanted, "@") {
		address = address[at:]
	}
	return len(address) == len(wanted) && strings.EqualFold(address, wanted)
}

// checkAny returns nil if there are no rules, or if the user matches one.
func (c claims) checkAny(rules []Rule) error {
	var reasons []string
	for _, rule := range rules {
		err := c.check(rule)
		if err == nil {
			return nil
		}
		if !slices.Contains(reasons, err.Error()) {
			reasons = append(reasons, err.Error())
		}
	}
	if len(reasons) == 0 {
		return nil
	}
	return errors.New(strings.Join(reasons, ", and "))
}

// isExternal reports whether the user matches one of the rules for external accounts. A failure to match grants full
// access, so an unverified address counts, and a withheld claim is an error.
func (c claims) isExternal(rules []Rule) (bool, error) {
	var undecided error
	for _, rule := range rules {
		err := c.check(rule)
		if err == nil || (rule.Claim == "email" && matchesEmail(c.text("email"), rule.Value)) {
			return true, nil
		}
		if c.withholds(rule) {
			undecided = fmt.Errorf("cannot apply --oidc-external: %w", err)
		}
	}
	return false, undecided
}

// identity returns the user's identity, unless the rules reject the user.
func (c claims) identity(opts Options, asked scopes) (signon.Identity, error) {
	id := signon.Identity{
		Issuer: opts.Issuer, Subject: c.text("sub"), Time: time.Now().UnixMilli(), PreviousIssuer: opts.PreviousIssuer,
		Email: textfile.Shorten(c.text("email"), signon.MaxField, ""),
		Name:  textfile.Shorten(c.text("name"), signon.MaxField, ""),
	}
	if id.Subject == "" || len(id.Subject) > signon.MaxField {
		return signon.Identity{}, fmt.Errorf(`the claim "sub" must have 1 to %d bytes`, signon.MaxField)
	}
	if err := c.checkAny(opts.Allow); err != nil {
		return signon.Identity{}, fmt.Errorf("--oidc-allow does not admit %s: %w", cmp.Or(id.Email, id.Subject), err)
	}
	verified, _ := c.values("email_verified")
	id.IsEmailVerified = slices.Equal(verified, []string{"true"}) && id.Email == c.text("email")
	for _, name := range []string{c.text("preferred_username"), id.Email, id.Name} {
		local, _, _ := strings.Cut(name, "@")
		id.Username = cmp.Or(id.Username, displayname.SuggestUsername(local))
	}
	var err error
	if id.External, err = c.isExternal(opts.External); err != nil {
		return signon.Identity{}, err
	}
	id.MayBeExternal = slices.ContainsFunc(opts.External, func(rule Rule) bool {
		_, found := c.values(rule.Claim)
		return !found && asked.omits(rule)
	})
	switch {
	case len(opts.Operator) == 0:
	case c.checkAny(opts.Operator) == nil:
		id.Role = signon.RoleOperator
	case slices.ContainsFunc(opts.Operator, c.withholds): // The user may still match, so the role stays.
	default:
		id.Role = signon.RoleMember
	}
	return id, nil
}

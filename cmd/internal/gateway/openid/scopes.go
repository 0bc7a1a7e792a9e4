package openid

import (
	"slices"
	"strings"
)

// Many providers send a claim only if its scope is requested, and many omit a claim that is empty. An absent claim
// admits nobody and keeps no operator role. It makes a new user a full member only if px has requested the claim.

// scopes decides what px requests from one provider.
type scopes struct {
	requested []string
	offered   []string // those that the provider advertises, and the standard ones
	isReduced bool     // the provider has rejected further scopes, which may be the source of any other claim
}

func standardScopes() []string { return []string{"openid", "profile", "email"} }

// reduced returns the scopes with which a sign-in is repeated after the error invalid_scope. Keycloak advertises all
// scopes of its realm, but rejects those that are not assigned to the client.
func (s scopes) reduced() scopes {
	return scopes{requested: standardScopes(), offered: s.offered, isReduced: true}
}

// chooseScopes returns the scopes in opts, or by default the standard ones and the advertised ones that a rule needs.
func chooseScopes(opts Options, advertised []string) scopes {
	standard := standardScopes()
	s := scopes{requested: opts.Scopes, offered: slices.Concat(standard, advertised)}
	if len(s.requested) > 0 {
		return s
	}
	s.requested = standard
	for _, rule := range opts.rules() {
		if s.omits(rule) {
			s.requested = append(s.requested, rule.scope())
		}
	}
	return s
}

// omits reports whether the provider has a scope for a rule's claim, which px does not request.
func (s scopes) omits(rule Rule) bool {
	exists := s.isReduced || slices.Contains(s.offered, rule.scope())
	return exists && !slices.Contains(s.requested, rule.scope())
}

// scope returns the scope that requests the rule's claim. Outside the standard, providers name it after the claim.
func (r Rule) scope() string {
	name, _, _ := strings.Cut(r.Claim, ".")
	switch name {
	case "name", "family_name", "given_name", "middle_name", "nickname", "preferred_username", "picture", "website",
		"gender", "birthdate", "zoneinfo", "locale", "updated_at":
		return "profile"
	case "email_verified":
		return "email"
	case "phone_number", "phone_number_verified":
		return "phone"
	}
	return name
}

package accounts

import (
	"time"

	"positivity-exchange/comms"
)

// errPrivateCode rejects a code on a private server. It is the same for all names.
var errPrivateCode = rejectPrivateCode("this code is wrong, already used or expired")

// rejectPrivateCode returns the rejection of a code on a private server.
func rejectPrivateCode(why string) error {
	why += "; ask for a new invitation or device code"
	return &comms.Error{Code: comms.CodeBadCode, Reason: comms.ReasonPrivate, Message: why}
}

// screenNewKey checks a request that adds a key on a private server, before anything that depends on the name. Only
// a user with a valid code thus learns whether a name is taken. It returns the change to make: a comms.AdmitKey with
// an invitation becomes a registration. The caller holds d.mu.
func (d *Directory) screenNewKey(c comms.ChangeName, now time.Time) (comms.ChangeName, error) {
	e := d.withoutLapsedCredentials(d.byFoldedName[Fold(c.User)])
	hasKey := e.Name == c.User && e.deviceIndex(c.Key) >= 0
	switch {
	case c.Do == comms.AdmitKey && d.isInvitation(c.Value):
		if err := d.checkRegistration(c.User, c.Value, now); err != nil {
			return c, err
		}
		if hasKey { // AdmitKey does not prove possession of the key, so this must not succeed as a retry.
			return c, e.rejectionError(c.User)
		}
		c.Do, c.Code = comms.ClaimName, c.Value
	case c.Do == comms.ClaimName && !hasKey:
		return c, d.checkRegistration(c.User, c.Code, now)
	case c.Do == comms.AdmitKey, c.Do == comms.AddKey && c.Code != "" && !hasKey:
		if e.Name != c.User || c.Code != e.codeHash || now.After(e.codeExpires) {
			return c, errPrivateCode
		}
	}
	return c, nil
}

package accounts

import (
	"strings"

	"positivity-exchange/comms"
)

// Fold returns a canonical spelling shared by lookalike names. It maps 0 to o, maps 1 and i to l, and removes
// hyphens.
func Fold(name string) string { return lookalikeReplacer.Replace(name) }

var lookalikeReplacer = strings.NewReplacer("0", "o", "1", "l", "i", "l", "-", "")

// CheckNotReserved returns a *comms.Error with CodeBadUser for comms.NoticeUser, comms.OperatorUser and their
// lookalikes. Neither guests nor accounts may use them, so that messages under those names can be trusted.
func CheckNotReserved(name string) error {
	if Fold(name) == Fold(comms.OperatorUser) {
		return &comms.Error{Code: comms.CodeBadUser, Message: "the name " + comms.OperatorUser + " is reserved for operator actions; choose a name other than " + name}
	}
	return comms.CheckNotReserved(name)
}

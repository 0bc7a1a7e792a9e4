package accounts

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/comms"
)

// AuditText returns the audit log's description of a change. Scripts read these texts, so do not reword them.
func AuditText(c comms.ChangeName) string {
	if describe := actionTable()[c.Do].audit; describe != nil {
		return describe(c)
	}
	return c.Do + " " + c.User
}

// DescribeRoom names a room for the audit log. It hides the names of private rooms, because readers of the audit log
// must not learn who talks to whom.
func DescribeRoom(room string) string {
	if comms.IsPrivate(room) {
		return " in a private room"
	}
	return " in #" + room
}

func describeWebhook(c comms.ChangeName) string {
	if c.Do == comms.AddReader {
		return "let a tool read as " + c.User + DescribeRoom(c.Value)
	}
	return "let a tool speak as " + c.User + DescribeRoom(c.Value)
}

func describeFirstCode(c comms.ChangeName) string { return "created a login code for " + c.User }

func describeClearProfile(c comms.ChangeName) string { return "cleared the profile of " + c.User }

func describePushReset(comms.ChangeName) string { return "replaced the Web Push key" }

func describeInvitation(c comms.ChangeName) string {
	return fmt.Sprintf("invited %d new people", c.Places)
}

func describeRevocation(c comms.ChangeName) string { return "revoked invitation " + RevokedID(c) }

func describePolicy(c comms.ChangeName) string {
	policy, _ := ParsePolicy(c.Value) // An invalid policy is rejected before it is stored.
	text := "set the door to " + policy.State
	if policy.For != 0 {
		text += " for " + comms.InWords(policy.For)
	}
	return text
}

func describeRotation(c comms.ChangeName) string {
	step, _, _ := strings.Cut(c.Value, " ")
	return map[string]string{
		comms.SecretNew:  "made a new secret",
		comms.SecretUse:  "had the new secret take the place of the former one",
		comms.SecretDrop: "gave the former secret up",
	}[step]
}

// describeSettings returns the audit log's description of a change to the server's settings.
func describeSettings(c comms.ChangeName) string {
	switch {
	case c.Do == comms.InviteOperator:
		return "created a setup link"
	case c.Do == comms.SetAccess && c.Did == comms.NoteFiles:
		return "kept the current settings for px files move s3 (" + c.Value + ")"
	case c.Do == comms.SetCallURL:
		return "set the link for calls to " + cmp.Or(c.Value, "none")
	case c.Do == comms.SetDefaultRooms:
		return "set the default rooms to " + cmp.Or(c.Value, "none")
	case c.Do == comms.FinishSetup:
		access, name, _ := strings.Cut(c.Value, " ")
		return strings.TrimSpace("set up the " + access + " server " + name)
	case c.Do == comms.SetTeamName && strings.TrimSpace(c.Value) == "":
		return "removed the team's name"
	case c.Do == comms.SetTeamName:
		return "named the team " + c.Value
	}
	if limit, ok := parseFileLimit(c.Value); ok {
		return "limited the size of a file to " + comms.FormatSize(limit)
	}
	return strings.NewReplacer(
		AccessPrivate, "made the server private",
		AccessPublic, "made the server public",
		RecoveryOperators, "allowed operators to recover accounts",
		RecoveryOff, "stopped operators from recovering accounts",
		" ", " and ",
	).Replace(c.Value)
}

// describeSignOnSetting returns the audit log's description of a change to the expiry of accounts.
func describeSignOnSetting(c comms.ChangeName) string {
	switch isOff := c.Value == SignOnOff; {
	case c.Do == comms.ExemptName && isOff:
		return "ended the exemption of " + c.User + " from single sign-on"
	case c.Do == comms.ExemptName:
		return "exempted " + c.User + " from single sign-on"
	case c.Do == comms.SetSignOnAge && isOff:
		return "stopped linked accounts from expiring"
	case c.Do == comms.SetSignOnAge:
		return "made linked accounts expire after " + c.Value
	case isOff:
		return "made single sign-on optional"
	}
	required, _ := ParseRequirement(c.Value) // An invalid value is rejected before it is stored.
	return "required single sign-on every " + required.MaxAge.String()
}

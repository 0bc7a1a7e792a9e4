package accounts

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"positivity-exchange/comms"
)

// serverKey is the key of the record that holds the server's settings. It cannot collide with a username.
const serverKey = "@server"

// Words in the value of a comms.SetAccess, and in the stored settings.
const (
	AccessPrivate     = "private"
	AccessPublic      = "public"
	RecoveryOperators = "recovery:operators"
	RecoveryOff       = "recovery:off"
	FileLimitPrefix   = "files:" // followed by the size of the largest file, in bytes

	tokenTeamName = "name:" // followed by the URL-escaped name
	tokenCallURL  = "call:" // followed by the URL-escaped template
	// tokenDefaultRooms is followed by the time of the change in Unix milliseconds, a colon and the URL-escaped rooms.
	tokenDefaultRooms = "rooms:"
)

// MaxTeamName is the maximum number of characters in a team's name.
const MaxTeamName = 40

// maxDefaultRooms is the maximum number of rooms in comms.ServerInfo.DefaultRooms.
const maxDefaultRooms = 20

// maxCallURL is the maximum length of comms.ServerInfo.CallURL.
const maxCallURL = 200

// Limits on the size of a file with storage version 6, in bytes.
const (
	DefaultFileLimit = 64 << 20
	MaxFileLimit     = 100 << 20
)

// RequiresVersion6 reports whether the words of a comms.SetAccess allow files above comms.MaxFileSize.
func RequiresVersion6(words []string) bool {
	return serverSettings{}.with(strings.Join(words, " ")).fileLimit > comms.MaxFileSize
}

// RequiresVersion5 reports whether the words of a comms.SetAccess choose a setting that requires storage version 5.
func RequiresVersion5(words []string) bool {
	return slices.Contains(words, AccessPrivate) || slices.Contains(words, RecoveryOperators)
}

// serverSettings is the content of the record under serverKey.
type serverSettings struct {
	// access is AccessPrivate, AccessPublic, or "" if it was never chosen. Naming the team must not store
	// AccessPublic, or losing a later record would open a private server.
	access   string
	name     string
	callURL  string
	recovery bool
	signOn   Requirement
	linked   linkedExpiry

	defaultRooms      string // see comms.ServerInfo.DefaultRooms
	defaultRoomsSince int64  // Unix milliseconds

	rebalanceWindow time.Duration // see Directory.RebalanceWindow

	stored     StoredSettings // tokens of px config, each with a leading space
	sendsEmail bool           // stored has a SettingSMTP that is in effect

	fileLimit       int64 // 0 if it was never chosen
	botsByOperators bool
	stampsSince     int64  // see comms.ServerInfo.StampsSince
	unknown         string // tokens from newer versions, each with a leading space
}

// String returns the stored form of the settings.
func (s serverSettings) String() string {
	text := s.access + " " + tokenTeamName + url.QueryEscape(s.name)
	if s.recovery {
		text += " " + RecoveryOperators
	}
	if s.botsByOperators {
		text += " " + tokenBotsByOperators
	}
	if s.defaultRooms != "" {
		text += fmt.Sprint(" ", tokenDefaultRooms, s.defaultRoomsSince, ":", url.QueryEscape(s.defaultRooms))
	}
	if s.callURL != "" {
		text += " " + tokenCallURL + url.QueryEscape(s.callURL)
	}
	if s.stampsSince != 0 {
		text += fmt.Sprint(" ", tokenStamps, s.stampsSince)
	}
	if s.rebalanceWindow != 0 {
		text += " " + tokenRebalance + s.rebalanceWindow.String()
	}
	if s.fileLimit != 0 {
		text += fmt.Sprint(" ", FileLimitPrefix, s.fileLimit)
	}
	if s.signOn.IsOn() {
		text += " " + s.signOn.token()
	}
	if s.linked != (linkedExpiry{}) {
		text += " " + s.linked.token()
	}
	return strings.TrimSpace(text + string(s.stored) + s.unknown)
}

// with returns the settings changed by the tokens in text.
func (s serverSettings) with(text string) serverSettings {
	for _, token := range strings.Fields(text) {
		name, isName := strings.CutPrefix(token, tokenTeamName)
		requirement, isRequirement := strings.CutPrefix(token, tokenRequirement)
		rooms, isRooms := strings.CutPrefix(token, tokenDefaultRooms)
		limit, isLimit := parseFileLimit(token)
		switch {
		case token == AccessPrivate, token == AccessPublic:
			s.access = token
		case token == RecoveryOperators, token == RecoveryOff:
			s.recovery = token == RecoveryOperators
		case token == tokenBotsByOperators:
			s.botsByOperators = true
		case strings.HasPrefix(token, tokenStamps):
			s.stampsSince, _ = strconv.ParseInt(token[len(tokenStamps):], 10, 64) // An invalid time is set again.
		case strings.HasPrefix(token, tokenRebalance):
			s.rebalanceWindow, _ = time.ParseDuration(token[len(tokenRebalance):]) // An invalid window means off.
		case strings.HasPrefix(token, tokenCallURL):
			s.callURL, _ = url.QueryUnescape(token[len(tokenCallURL):]) // An invalid template turns calls off.
		case strings.HasPrefix(token, tokenLinkedExpiry):
			s.linked = parseLinkedExpiry(token[len(tokenLinkedExpiry):])
		case strings.HasPrefix(token, tokenSetting), strings.HasPrefix(token, tokenSuspended):
			s.stored += StoredSettings(" " + token)
			s.sendsEmail = s.sendsEmail || isOn(StoredSettings(token).ByName()[SettingSMTP])
		case isLimit:
			s.fileLimit = limit
		case isName:
			s.name, _ = url.QueryUnescape(name) // an invalid name becomes empty
		case isRooms:
			since, names, _ := strings.Cut(rooms, ":")
			s.defaultRoomsSince, _ = strconv.ParseInt(since, 10, 64) // An invalid time applies the rooms to everyone.
			s.defaultRooms, _ = url.QueryUnescape(names)
		case isRequirement:
			s.signOn = parseRequirementToken(requirement)
		default:
			s.unknown += " " + token
		}
	}
	return s
}

// parseFileLimit returns the size in a token that begins with FileLimitPrefix, provided that it is an allowed limit.
func parseFileLimit(token string) (limit int64, ok bool) {
	digits, ok := strings.CutPrefix(token, FileLimitPrefix)
	limit, err := strconv.ParseInt(digits, 10, 64)
	return limit, ok && err == nil && limit >= comms.MaxFileSize && limit <= MaxFileLimit
}

// SetDefaultFileLimit sets the size of the largest file, unless a record sets another.
func (d *Directory) SetDefaultFileLimit(limit int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.defaultFileLimit = limit
}

// settings returns the stored settings or their defaults. The caller holds d.mu.
func (d *Directory) settings() serverSettings {
	if d.server != nil {
		return *d.server
	}
	return serverSettings{recovery: d.setup != nil}
}

// SetPrivateByDefault sets whether the server is private unless a record makes it public, as it is on storage version
// 5. A partial restore or a lost write thus never opens a private server.
func (d *Directory) SetPrivateByDefault(private bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.privateByDefault = private
}

// Private reports whether only users with an account have access. Until the directory is loaded, that is assumed of
// every server that may be private.
func (d *Directory) Private() bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.isPrivate()
}

// isPrivate is Private for a caller that holds d.mu.
func (d *Directory) isPrivate() bool {
	access := d.settings().access
	return access == AccessPrivate || d.privateByDefault && (d.loading || d.isServerUnconfirmed || access == "")
}

// TeamName returns the team's name, or "" if it has none.
func (d *Directory) TeamName() string { return d.ServerInfo("").Name }

// OperatorsRecover reports whether operators may recover accounts without the cluster secret.
func (d *Directory) OperatorsRecover() bool { return d.ServerInfo("").Recovery }

// ServerInfo returns the settings as they are sent to an authenticated user, or to any other client if user is "".
func (d *Directory) ServerInfo(user string) comms.ServerInfo {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.serverInfo(user)
}

// serverInfo is ServerInfo for a caller that holds d.mu.
func (d *Directory) serverInfo(user string) comms.ServerInfo {
	s := d.settings()
	info := comms.ServerInfo{
		Name: s.name, Private: d.isPrivate(), Recovery: s.recovery && !s.signOn.IsOn(), Setup: d.mayFinishSetup(user),
		SignOn: s.signOn.link(), FileLimit: cmp.Or(s.fileLimit, d.defaultFileLimit),
	}
	e := d.byFoldedName[Fold(user)]
	if e.Owner != "" {
		info.StampsSince = s.stampsSince
	}
	if e.Claimed {
		now := time.Now()
		info.CallURL, info.CanUnregister = s.callURL, d.whyPermanent(&e, now) == ""
		info.SendsEmail, info.EmailRejected = s.sendsEmail, s.sendsEmail && e.Email().Rejected
		info.CannotInvite = d.checkInviting(now) != nil || (!e.Operator && e.age(now) < invitationLifetime)
	}
	info.External, info.Operator = e.External, e.Operator
	if e.Claimed && !e.External && (s.defaultRooms != "" || e.promoted != 0) {
		info.DefaultRooms, info.JoinsDefault = s.defaultRooms, max(e.Since, e.promoted) >= s.defaultRoomsSince
	}
	if r := d.expiry(); r.Applies(&e) && time.Now().UnixMilli() >= r.reminderTime(&e) {
		info.SignOnExpires, info.Unlinked, info.SignOnRenewal = r.Expiry(&e), r.needsLink(&e), r.link()
	}
	return info
}

// errPrivate returns the rejection of a client without a valid key or code. It is the same for all names, so that it
// does not reveal which of them are registered. The caller holds d.mu.
func (d *Directory) errPrivate() error {
	if required := d.settings().signOn; required.IsOn() {
		return required.errRequired(comms.CodeNameTaken)
	}
	subject := "this server"
	if name := d.settings().name; name != "" {
		subject = name
	}
	why := subject + " is private: to log in, you need an invitation or a device code"
	return &comms.Error{Code: comms.CodeNameTaken, Reason: comms.ReasonPrivate, Message: why}
}

// checkTeamName returns the name without surplus spaces. The error is a *comms.Error.
func checkTeamName(name string) (string, error) {
	name = strings.Join(strings.Fields(name), " ")
	switch {
	case utf8.RuneCountInString(name) > MaxTeamName:
		return "", &comms.Error{Code: comms.CodeTooLong, Message: fmt.Sprintf("a team name can have at most %d characters", MaxTeamName)}
	case comms.CheckDescription(name) != nil, name != "" && comms.IsBlank(name):
		return "", &comms.Error{Code: comms.CodeBadContent, Message: "a team name must be visible text, without control characters"}
	}
	return name, nil
}

// changeSettings validates a comms.SetAccess, SetTeamName or FinishSetup, and returns the record to store for it.
func (d *Directory) changeSettings(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	s := d.settings()
	access, name := "", s.name
	switch c.Do {
	case comms.SetAccess:
		access = c.Value
	case comms.SetTeamName:
		name = c.Value
	case comms.FinishSetup:
		access, name, _ = strings.Cut(c.Value, " ")
	}
	asked := serverSettings{}.with(access)
	hasOtherSetting := asked.unknown != "" || asked.name != "" || asked.defaultRooms != "" || asked.signOn.IsOn() ||
		asked.rebalanceWindow != 0 || asked.callURL != "" || asked.stored != "" || asked.linked != (linkedExpiry{})
	isBadSetup := c.Do == comms.FinishSetup && (asked.access == "" || asked.fileLimit != 0)
	if hasOtherSetting || isBadSetup {
		return fact, &comms.Error{Code: comms.CodeBadField, Message: "invalid access setting; see px access --help"}
	}
	if asked.access == AccessPublic && s.signOn.IsOn() {
		return fact, notAllowed("a server that requires single sign-on is private; run px sso off first")
	}
	if asked.access == AccessPublic {
		if err := d.checkMayBePublic(now); err != nil {
			return fact, err
		}
	}
	if asked.access == AccessPrivate && !d.isPrivate() && s.linked.isOn() { // Users get a whole period, and a reminder.
		s.linked.since = now.UnixMilli()
	}
	s = s.with(access)
	if s.name, err = checkTeamName(name); err != nil {
		return fact, err
	}
	switch {
	case d.server != nil && s == *d.server: // Nothing changes, as in a retry after a lost response.
		return fact, nil
	case c.Do == comms.FinishSetup && !d.mayFinishSetup(c.By):
		return fact, notAllowed("this server is already set up; changing its access requires the cluster secret: see px access --help")
	}
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// changeDefaultRooms validates a comms.SetDefaultRooms, and returns the record to store for it.
func (d *Directory) changeDefaultRooms(c comms.ChangeName, now time.Time) (fact comms.Fact, err error) {
	rooms := strings.Fields(c.Value)
	if len(rooms) > maxDefaultRooms {
		why := fmt.Sprintf("a server can have at most %d default rooms", maxDefaultRooms)
		return fact, &comms.Error{Code: comms.CodeTooMany, Message: why}
	}
	for _, room := range rooms {
		if err := comms.CheckRoomName(room); err != nil {
			return fact, err
		}
		if comms.IsPrivate(room) {
			return fact, &comms.Error{Code: comms.CodeBadRoom, Message: "a private room cannot be a default room"}
		}
	}
	s, names := d.settings(), strings.Join(rooms, " ")
	if s.defaultRooms == names {
		return fact, nil
	}
	s.defaultRooms, s.defaultRoomsSince = names, now.UnixMilli()
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// changeCallURL validates a comms.SetCallURL, and returns the record to store for it.
func (d *Directory) changeCallURL(c comms.ChangeName, _ time.Time) (fact comms.Fact, err error) {
	if c.Value != "" && !isCallURL(c.Value) {
		const format = "the link for calls must look like https://meet.example.org/{id}, and have at most %d characters"
		return fact, &comms.Error{Code: comms.CodeBadContent, Message: fmt.Sprintf(format, maxCallURL)}
	}
	s := d.settings()
	if s.callURL == c.Value {
		return fact, nil
	}
	s.callURL = c.Value
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

// isCallURL reports whether a template yields a different web link for each call.
func isCallURL(template string) bool {
	u, err := url.Parse(template) // rejects braces in the host
	if err != nil || len(template) > maxCallURL || !strings.Contains(template, "{id}") {
		return false
	}
	isWeb := u.Scheme == "https" || u.Scheme == "http"
	endsLink := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("<>\"`", r) }
	return isWeb && u.Hostname() != "" && u.User == nil && !strings.ContainsFunc(template, endsLink)
}

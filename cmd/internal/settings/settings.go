// Package settings declares the cluster settings, on which all nodes must agree, and decides which value applies on
// each node. It does no I/O.
//
// Start with the table in this file. values.go has the syntax of values, resolve.go the order of their sources, and
// faults.go what operators are told. Package app feeds a Cluster from the heartbeat registry, where nodes publish their
// flags, and from the accounts, where px config stores values. Flags are never stored, or they would outlive their
// removal.
//
// # Adding a setting
//
//  1. Add a row to All.
//  2. Use the value in cmd/internal/app, in the apply method of the shard or the router.
//  3. Optionally give the server commands a flag of the same name.
package settings

import (
	"slices"
	"strconv"

	"positivity-exchange/comms/server/accounts"
)

// Names of the settings, which are also those of their flags.
const (
	Retention        = "retention"
	PrivateRetention = "private-retention"
	RateLimit        = "rate-limit"
	PresenceLimit    = "presence-limit"
	LimitExempt      = "limit-exempt"
	FileSpace        = "file-space"
	AnonymousRead    = "anonymous-read"
	PushHost         = "push-host"
	PushDelay        = "push-delay"
	WebPush          = "web-push"
	WebPushHost      = "web-push-host"
	SMTPURL          = accounts.SettingSMTP
	SMTPPassword     = "smtp-password"
	EmailFrom        = "email-from"
	EmailDelay       = "email-delay"
	WebURL           = "web-url"
	Rooms            = "rooms"
	PushTokenFile    = "push-token-file"
	TLSCert          = "tls-cert"
)

// Defaults of RateLimit and PresenceLimit.
const DefaultRateLimit, DefaultPresenceLimit = 50, 1000

// Values with a special meaning.
const (
	On           = "on"
	Off          = "off"
	BuiltInRooms = "the built-in list"
	FileGiven    = "set"
	FileMissing  = "not set"
)

// Role is a set of the jobs that a node can have.
type Role uint8

// The roles of nodes.
const (
	Shard Role = 1 << iota
	Router
	WebhookPort // a router with --webhook-listen
)

// Kind determines how a setting gets from one node to another.
type Kind uint8

// The kinds of settings.
const (
	// Ordinary settings apply to the nodes without the flag too.
	Ordinary Kind = iota
	// Outbound settings are like Ordinary ones, but make px contact other servers, so px import suspends them.
	Outbound
	// Risky settings delete or expose data. A flag applies only to its own node, and px import suspends them.
	Risky
	// File settings name a file of one process. Nodes compare them, and cannot store them.
	File
	// Address settings are followed like Ordinary ones, but may differ. They cannot be stored, because a restored or
	// renamed server has another address.
	Address
	// Secret settings are stored encrypted, and never printed. They have no flag. See secrets.go.
	Secret
)

// Setting declares a cluster setting.
type Setting struct {
	Name    string
	Role    Role // the nodes that use the setting; the flags of other nodes are ignored
	Kind    Kind
	Default string

	// Parse validates a value, and returns its normal form. It is nil if the setting cannot be stored. Releases compare
	// and store normal forms, so they must not change.
	Parse func(string) (string, error)
}

// All returns the table of settings, in the order of px config.
func All() []Setting {
	return []Setting{
		{Retention, Shard, Risky, Off, parseRetention},
		{PrivateRetention, Shard, Risky, Off, parseRetention},
		{RateLimit, Shard, Ordinary, strconv.Itoa(DefaultRateLimit), parseLimit},
		{PresenceLimit, Shard, Ordinary, strconv.Itoa(DefaultPresenceLimit), parseLimit},
		{LimitExempt, Shard | Router, Ordinary, "127.0.0.0/8,::1/128", parseExempt},
		{FileSpace, Router, Ordinary, "1GB", parseSize},
		{AnonymousRead, WebhookPort, Risky, Off, parseSwitch},
		{PushHost, Shard, Outbound, Off, parseHosts},
		{PushDelay, Shard, Ordinary, formatDuration(DefaultPushDelay), parseDelay},
		{WebPush, Shard, Outbound, Off, parseSwitch},
		{WebPushHost, Shard, Outbound, Off, parseHosts},
		{SMTPURL, Shard, Outbound, Off, parseSMTPURL},
		{SMTPPassword, Shard, Secret, Off, parseSealed},
		{EmailFrom, Shard, Ordinary, Off, parseEmailAddress},
		{EmailDelay, Shard, Ordinary, "15m", parseEmailDelay},
		{WebURL, Shard | Router, Address, Off, nil},
		{Rooms, Shard, File, BuiltInRooms, nil},
		{PushTokenFile, Shard, File, FileMissing, nil},
		{TLSCert, Shard | Router, File, FileMissing, nil},
	}
}

// Find returns the setting with a name.
func Find(name string) (s Setting, found bool) {
	all := All()
	if i := slices.IndexFunc(all, func(s Setting) bool { return s.Name == name }); i >= 0 {
		return all[i], true
	}
	return s, false
}

// IsFollowed reports whether one node's flag applies to the nodes without it.
func (s Setting) IsFollowed() bool { return s.Kind != Risky && s.Kind != File }

// IsSuspendedByImport reports whether a stored value could do harm in a restore drill.
func (s Setting) IsSuspendedByImport() bool { return s.Kind == Risky || s.Kind == Outbound }

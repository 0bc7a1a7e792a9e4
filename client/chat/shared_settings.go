package chat

import (
	"context"
	"regexp"
	"strings"
	"time"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// One device must not revert what the user has set on another. The account therefore has a key for the order of rooms
// and for each setting of a remote user's configuration (comms.FactPreference), and a client stores only the key that
// the user has changed.
//
// The saved state has the whole configuration as well. It supplies the settings that the account lacks.

// settingRetry is the pause before a setting is stored again after a timeout.
const settingRetry = 5 * time.Second

// settingQueue holds the account settings that are in effect on this client, but are not stored yet.
type settingQueue struct {
	user    string // whose settings they are
	byKey   map[string]string
	storing bool // one request at a time keeps a key's changes in order
}

// unsentSettings returns the current user's queued values by key, and discards those of an earlier login.
func (c *Controller) unsentSettings() map[string]string {
	if c.settings.byKey == nil || c.settings.user != c.st.User {
		c.settings.user, c.settings.byKey = c.st.User, map[string]string{}
	}
	return c.settings.byKey
}

// queueSetting stores an account setting as soon as possible. One that the cluster rejects stays on this device.
func (c *Controller) queueSetting(key, value string) {
	c.unsentSettings()[key] = value
	c.storeSettings()
}

// storeSettings stores the queued settings in the background.
func (c *Controller) storeSettings() {
	s, unsent := c.session, c.unsentSettings()
	if s == nil || !c.st.Personal.Known || c.settings.storing || len(unsent) == 0 {
		return
	}
	var fact comms.Fact
	for fact.Key, fact.Value = range unsent {
		break
	}
	c.settings.storing = true
	c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		err := s.SetFact(ctx, comms.PersonalRoom(s.User()), fact)
		return func() {
			c.settings.storing = false
			if err != nil && !refusal.Is(err) {
				c.effects.After(settingRetry, c.storeSettings)
				return
			}
			if unsent[fact.Key] == fact.Value {
				delete(unsent, fact.Key)
			}
			c.storeSettings()
		}
	})
}

// shareConfigured shares a setting of a remote user's configuration. Quiet hours have their own key.
func (c *Controller) shareConfigured(name string) {
	for _, s := range c.config.Settings() {
		if s.Name == name && name != comms.FactQuiet && c.opts.Remote {
			c.queueSetting(comms.FactPreference+name, s.Value)
		}
	}
}

// shareRoomOrder shares the order of the room list if the user has moved a room.
func (c *Controller) shareRoomOrder() {
	if c.st.Moves > 0 {
		c.st.Moves = 0
		c.queueSetting(state.FactRoomOrder, c.st.Order())
	}
}

// applyPreference applies a fact if it is a preference, unless this client is about to store another value.
func (c *Controller) applyPreference(fact comms.Fact) {
	c.shareRoomOrder()
	name, isPreference := strings.CutPrefix(fact.Key, comms.FactPreference)
	switch unsent, isQueued := c.unsentSettings()[fact.Key]; {
	case !isPreference, fact.Value == "", isQueued && unsent != fact.Value:
	case fact.Key == state.FactRoomOrder:
		*c.st = c.st.WithOrder(fact.Value)
	case c.opts.Remote:
		c.applyConfig(c.config.WithValue(name, fact.Value))
	case name == keywordsSetting:
		c.applyConfig(c.config)
	}
}

// syncPreferences applies the account's preferences. An account without an order adopts this client's.
func (c *Controller) syncPreferences() {
	for _, fact := range c.st.Personal.Facts() {
		c.applyPreference(fact)
	}
	c.shareKeywords()
	if c.st.Personal.Value(state.FactRoomOrder) == "" && c.st.IsRearranged() {
		c.queueSetting(state.FactRoomOrder, c.st.Order())
	}
	c.storeSettings()
}

// accountComment matches a line that releases up to 0.12.0 added to the saved configuration.
var accountComment = regexp.MustCompile(`(?m)^#account .*\n`)

// restoreConfig merges the configuration of the saved state with the account's preferences, which take precedence.
func (c *Controller) restoreConfig(saved string) {
	config, err := profile.ParseConfig(accountComment.ReplaceAllString(saved, ""))
	c.applyConfig(config)
	if err != nil {
		c.Fail("%v", err)
	}
	for _, s := range config.Settings() {
		key := comms.FactPreference + s.Name
		isMissing := c.st.Personal.Value(key) == "" && c.unsentSettings()[key] == ""
		if err == nil && isMissing && config.Sets(s.Name) && s.Name != comms.FactQuiet {
			c.queueSetting(key, s.Value)
		}
	}
	c.syncPreferences()
}

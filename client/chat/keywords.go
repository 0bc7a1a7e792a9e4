package chat

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// Keywords belong to the account, so that shards and all clients agree on them. A remote user's configuration is stored
// there as a whole; see shared_settings.go. This file covers the clients that have a configuration file.

// keywordsSetting is the name of the keywords in the configuration.
const keywordsSetting = "highlight"

// keywords returns the account's keywords, or else those of the configuration.
func (c *core) keywords() []string {
	if value := c.st.Personal.Value(attention.FactKeywords); value != "" && !c.opts.Remote {
		return attention.Keywords(value)
	}
	return c.config.Highlight
}

// setKeywords handles /set for an account. It empties the file's list, whose words would return at the next start.
func (c *Controller) setKeywords(typed string) bool {
	next, err := c.config.SetInMemory(keywordsSetting, typed)
	if err == nil && len(c.config.Highlight) > 0 {
		err = c.configure(keywordsSetting, "")
	}
	if err != nil {
		return c.refuse("%v", err)
	}
	c.storeKeywords(next.Highlight)
	c.Say("%s is set and saved in your account", keywordsSetting)
	return true
}

// shareKeywords runs once the personal room is loaded. It adds the file's keywords to the account's.
func (c *Controller) shareKeywords() {
	stored := attention.Keywords(c.st.Personal.Value(attention.FactKeywords))
	missing := slices.DeleteFunc(slices.Clone(c.config.Highlight), func(word string) bool { return slices.Contains(stored, word) })
	if len(missing) > 0 && len(stored) < comms.MaxUnreadWords && !c.opts.Remote && !c.opts.Unattended {
		c.storeKeywords(append(stored, missing...))
	}
}

func (c *Controller) storeKeywords(words []string) {
	fact := comms.Fact{Key: attention.FactKeywords, Value: attention.KeywordsValue(words)}
	*c.st = c.st.WithFact(fact)
	c.applyConfig(c.config)
	c.queueSetting(fact.Key, fact.Value)
}

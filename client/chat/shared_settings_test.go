package chat

import (
	"testing"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestSavedSettingsMergeWithTheAccount(t *testing.T) {
	const key, dark, wasLight = comms.FactPreference + "theme", `theme = "dark"`, "#account theme \"light\"\n"
	for name, c := range map[string]struct{ saved, account, want, wantStored string }{
		"from before the upgrade":      {dark, "", "dark", `"dark"`},
		"outdated":                     {dark, `"light"`, "light", ""},
		"saved by 0.12.0":              {wasLight + dark, `"mono"`, "mono", ""},
		"only in the account":          {"", `"mono"`, "mono", ""},
		"a value from a later version": {dark, `"sepia"`, "dark", ""},
	} {
		a := newFrontEnd(t, state.State{}.WithFact(comms.Fact{Key: key, Value: c.account}))
		a.opts.Remote = true
		a.restoreConfig(c.saved)
		if got, stored := a.config.Theme, a.unsentSettings()[key]; got != c.want || stored != c.wantStored {
			t.Errorf("%s: got %s and stored %q, want %s and %q", name, got, stored, c.want, c.wantStored)
		}
	}
}

func TestAccountAcceptsEverySetting(t *testing.T) {
	for _, s := range profile.Defaults().Settings() {
		err := comms.CheckFact(comms.Fact{Key: comms.FactPreference + s.Name, Value: s.Value})
		if err != nil && s.Name != comms.FactQuiet {
			t.Error(err)
		}
	}
}

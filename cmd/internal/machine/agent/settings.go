package agent

import (
	"maps"
	"slices"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
)

// inheritSettings completes the configuration with the settings that the machine received when it joined. It forgets
// those that the operator has overridden, so that removing a flag later never brings an old value back.
func (a *Agent) inheritSettings() (err error) {
	inherited, given := maps.Clone(a.file.State().Settings), a.cfg.GivenSettings()
	maps.DeleteFunc(inherited, func(flag, _ string) bool { return given[flag] != "" })
	if a.cfg, err = a.cfg.Inherit(inherited); err != nil {
		return err
	}
	a.publishSettings(a.cfg.EffectiveSettings(!a.Self().NoStore))
	if len(inherited) > 0 {
		var values []any
		for _, flag := range slices.Sorted(maps.Keys(inherited)) {
			values = append(values, flag, a.cfg.GivenSettings()[flag])
		}
		a.logger.Info("using settings that this machine inherited when it joined", values...)
	}
	return a.file.Update(func(s *machine.State) { s.Settings = inherited })
}

func (a *Agent) publishSettings(settings machine.Settings) { a.settings.Store(&settings) }

// clusterSettings returns the settings of the machines that are up. Those of earlier releases report none.
func (a *Agent) clusterSettings() map[string]machine.Settings {
	byMachine := map[string]machine.Settings{}
	for _, m := range a.roster().Current() {
		if report, up := a.reportOf(m); up {
			byMachine[m.Name] = report.settings
		}
	}
	return byMachine
}

// checkSettings returns an error if the settings of a joining machine conflict with the cluster's.
func (a *Agent) checkSettings(req machine.JoinRequest) error {
	if req.Settings == nil {
		a.logger.Warn("cannot pass this machine's settings to a joining machine, which runs an earlier release: "+
			"start px there with the same flags, such as --retention and --tls-cert", "machine", req.Member.Name)
		return nil
	}
	return machine.CheckSettings(req.Settings, a.clusterSettings())
}

// settingFaults returns a fault for each setting on which the machines disagree.
func (a *Agent) settingFaults() (faults []comms.Fault) {
	for _, d := range machine.Disagreements(a.clusterSettings()) {
		faults = append(faults, comms.Fault{
			What:   "the machines disagree on --" + d.Flag,
			Remedy: "it is " + d.Values + ". Set the flag in the same way on every machine, and restart one machine at a time",
		})
	}
	return faults
}

package roomlog

import (
	"strings"

	"positivity-exchange/comms"
)

// NameContent returns the Content of a KindName record. It encodes the changed account entry, if there is one, and
// the audit entry act, if an operator made the change. If act.Device is empty, act.By names a user who authenticated
// with one of that account's keys.
func NameContent(entry comms.Fact, act comms.Act) string {
	var fields comms.Fields
	if entry.Key != "" {
		fields = entry.Fields()
	}
	return auditContent(fields, act)
}

// auditContent returns the Content of a KindName record with these fields and those of an audit entry.
func auditContent(fields comms.Fields, act comms.Act) string {
	for _, field := range [][2]string{{"by", act.By}, {"device", act.Device}, {"why", act.Why}} {
		if field[1] != "" {
			fields = fields.With(field[0], field[1])
		}
	}
	return comms.JoinContent(act.Did, fields)
}

// AuditEntry returns the audit entry stored in a record of accounts.Room. ok is false if the record has none.
func (r *Record) AuditEntry() (act comms.Act, ok bool) {
	description, fields, _ := comms.SplitContent(r.Content)
	act = comms.Act{Seq: r.Seq, Time: r.Time, By: fields.Text("by"), Device: fields.Text("device"), Did: description, Why: fields.Text("why")}
	if act.By == "" && r.User == comms.OperatorUser { // written by an older version
		act.By = r.User
	}
	return act, (r.Kind == KindName || r.Kind == KindChanged) && act.By != ""
}

// DeviceRemovedText returns the audit text for the removal of a device from an account.
func DeviceRemovedText(device, name string) string { return "took " + device + " off the name " + name }

// WithoutEntry returns a KindName record without its account entry, for use when that user is deleted. The audit
// entry is kept, except for the name of a removed device.
func (r Record) WithoutEntry() Record {
	act, isAct := r.AuditEntry()
	if !isAct {
		return r.WithText("")
	}
	if entry, _ := r.Name(); strings.HasSuffix(act.Did, DeviceRemovedText("", entry.Key)[len("took "):]) {
		act.Did = DeviceRemovedText("a computer", entry.Key)
	}
	r.Kind, r.Content = KindChanged, NameContent(comms.Fact{}, act)
	return r
}

package accounts

import (
	"slices"
	"time"

	"positivity-exchange/comms"
)

// hostKey is the key of the record that holds the SSH gateways' shared host key. It cannot collide with a username.
const hostKey = "@ssh"

// Keys returns the keys that a gateway needs to authenticate a user. The error is a *comms.Error.
func (d *Directory) Keys(name string) (list comms.KeyList, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.loading {
		return list, ErrNotLoaded
	}
	list.Host, list.Keys = d.sshHostKey, []string{}
	list.Server = d.serverInfo("")
	if name == comms.OperatorUser {
		list.Settings = string(d.settings().stored)
	}
	if e := d.byFoldedName[Fold(name)]; e.Name == name {
		list.Claimed, list.Operator = e.Claimed, e.Operator
		for _, device := range e.Devices {
			list.Keys = append(list.Keys, device.Key)
		}
		for _, p := range e.passkeys {
			list.Passkeys = append(list.Passkeys, p.id+" "+p.publicKey)
		}
	}
	return list, nil
}

// UsersOfKey returns the sorted names of the accounts that have a device key, including blocked ones. It scans all
// accounts, because only a browser that does not know its name needs it. The error is a *comms.Error.
func (d *Directory) UsersOfKey(key string) (users []string, err error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.loading {
		return nil, ErrNotLoaded
	}
	for _, e := range d.byFoldedName {
		if e.deviceIndex(key) >= 0 {
			users = append(users, e.Name)
		}
	}
	slices.Sort(users)
	return users, nil
}

// changeHostKey returns the record that stores a new SSH host key. It fails if another gateway changed the key first.
func (d *Directory) changeHostKey(c comms.ChangeName, _ time.Time) (fact comms.Fact, err error) {
	switch {
	case c.Value == d.sshHostKey: // A retry after a lost response.
		return fact, nil
	case c.Code != comms.HashHostKey(d.sshHostKey):
		return fact, &comms.Error{Code: comms.CodeNameTaken, Message: "cannot store the SSH host key: another SSH gateway has just set the host key"}
	}
	return comms.Fact{Key: hostKey, Value: c.Value}, nil
}

package accounts

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// maxDevices is the maximum number of devices per account.
const maxDevices = 16

// tooManyDevices is the format of the error for a further device. Removing a device ends the pending device code.
const tooManyDevices = "the account %s has reached the limit of %d devices; remove one first, and get a new device code"

// Device is a computer or program that can log in to an account.
type Device struct {
	Key   string // public key, encoded as in comms.Hello
	Name  string // unique within the account
	Added int64  // Unix milliseconds; 0 if unknown

	subscription *Subscription // nil if the device has none; read it with Directory.subscriptionOf
}

// newDevice returns a device with a default name derived from its key.
func newDevice(key string) Device { return Device{Key: key, Name: defaultDeviceName(key)} }

// defaultDeviceName returns the default name for a device that has not reported one.
func defaultDeviceName(key string) string {
	sum := sha256.Sum256([]byte(key))
	return "device-" + hex.EncodeToString(sum[:3])
}

// hasCustomName reports whether the device has a name other than the default.
func (d *Device) hasCustomName() bool { return d.Name != defaultDeviceName(d.Key) }

// parseAddedAndName parses the "ADDED:NAME" part of a device token; see Entry.encode.
func (d *Device) parseAddedAndName(text string) {
	added, name, _ := strings.Cut(text, ":")
	d.Added, _ = strconv.ParseInt(added, 10, 64) // an invalid time becomes 0, which means unknown
	if name != "" {
		d.Name = name
	}
}

// deviceIndex returns the index of the device with the key, or -1.
func (e *Entry) deviceIndex(key string) int {
	return slices.IndexFunc(e.Devices, func(d Device) bool { return d.Key == key })
}

// changeDevices applies a change to the account's devices or device code. The error is a *comms.Error.
func (e *Entry) changeDevices(c comms.ChangeName, now time.Time) error {
	known := e.deviceIndex(c.Key) >= 0
	adds := c.Do == comms.AddKey || c.Do == comms.AdmitKey
	switch {
	case !e.Claimed:
		return &comms.Error{Code: comms.CodeBadField, Message: "no account is registered as " + c.User}
	case e.isBlocked() && c.Key != "" && !adds:
		// A blocked user may not change the account. Adding a device is the exception, because it needs a code that an
		// operator issued after the block.
		return e.rejectionError(c.User)
	case c.Do == comms.AdmitKey && known:
		// The account already has the key, but this must not succeed as a retry. AdmitKey does not prove possession of
		// the private key, so anyone who knows the public key could log in without a code.
		return &comms.Error{Code: comms.CodeBadCode, Message: "this key already belongs to " + c.User + ", so it needs no code: log in with the key"}
	case c.Do == comms.AddKey && known: // A retry after a lost response.
	case adds && c.Code != "" && (c.Code != e.codeHash || now.After(e.codeExpires)):
		return &comms.Error{Code: comms.CodeBadCode, Message: "this code is wrong, already used or expired; generate a new one with /device on a logged-in device, or ask an operator for a new code"}
	case adds && len(e.Devices) >= maxDevices:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf(tooManyDevices, c.User, maxDevices)}
	case adds:
		e.addDevice(c.Key, c.Device, now)
		if c.Code != "" {
			e.codeHash = ""
		}
	case c.Key != "" && !known: // The requesting device has just been removed.
		return e.rejectionError(c.User)
	case c.Do == comms.RemoveKey:
		return e.removeDevice(c.Device, c.Key)
	case c.Do == comms.RecoverCode:
		// Recovery revokes all of the account's access and rights, because the holder of the recovery code may not be
		// the original owner.
		e.unlinked = e.formerIdentities()
		e.passkeys, e.Identity, e.encodedEmail = nil, nil, ""
		e.Devices, e.Webhooks, e.Phone, e.Operator, e.DeletionRequested = nil, nil, comms.Phone{}, false, 0
		fallthrough
	case c.Do == comms.AddCode:
		e.setCode(c.Code, now.Add(comms.DeviceCodeLifetime))
	}
	return nil
}

// signOut applies comms.SignOutKey.
func (e *Entry) signOut(c comms.ChangeName, _ time.Time) error {
	if i := e.deviceIndex(c.Key); i >= 0 { // A retry after a lost response finds no key.
		return e.removeDevice(e.Devices[i].Name, "")
	}
	return nil
}

// replaceKey applies comms.ReplaceKey. The error is a *comms.Error.
func (e *Entry) replaceKey(c comms.ChangeName, _ time.Time) error {
	i := e.deviceIndex(c.Value)
	switch {
	case e.deviceIndex(c.Key) >= 0: // A retry after a lost response.
	case i < 0:
		return &comms.Error{Code: comms.CodeBadKey, Message: "this key has been revoked or replaced"}
	default:
		e.Devices[i].Key, e.Devices[i].subscription = c.Key, nil
	}
	return nil
}

// addDevice adds a device and marks the name as registered. If the device already exists with a default name, it is
// renamed.
func (e *Entry) addDevice(key, name string, now time.Time) {
	i := e.deviceIndex(key)
	if i < 0 {
		i = len(e.Devices)
		e.Devices = append(e.Devices, newDevice(key))
		e.Devices[i].Added = now.UnixMilli()
	}
	e.WebhookOnly = false
	if e.Claimed = true; name != "" && !e.Devices[i].hasCustomName() {
		e.Devices[i].Name = e.uniqueDeviceName(name)
	}
}

// uniqueDeviceName returns name, with a numeric suffix if one of the account's devices or webhooks already uses it.
func (e *Entry) uniqueDeviceName(name string) string {
	free := name
	taken := func() bool {
		if slices.ContainsFunc(e.passkeys, func(p passkey) bool { return p.name == free }) {
			return true
		}
		return slices.ContainsFunc(e.Devices, func(d Device) bool { return d.Name == free }) || slices.ContainsFunc(e.Webhooks, func(h Webhook) bool { return h.Device == free })
	}
	for n := 2; taken(); n++ {
		end := fmt.Sprint("-", n)
		free = name[:min(len(name), comms.MaxDeviceName-len(end))] + end
	}
	return free
}

// removeDevice removes a device, passkey or webhook by name. The callerKey is the key with which the owner logged in, or ""
// for an operator. Only operators can remove the last device.
func (e *Entry) removeDevice(name, callerKey string) error {
	e.Webhooks = slices.DeleteFunc(e.Webhooks, func(h Webhook) bool { return h.Device == name })
	e.passkeys = slices.DeleteFunc(slices.Clone(e.passkeys), func(p passkey) bool { return p.name == name })
	i := slices.IndexFunc(e.Devices, func(d Device) bool { return d.Name == name })
	switch {
	case i < 0: // The name belonged to a passkey or webhook, or this is a retry after a lost response.
		return nil
	case callerKey != "" && len(e.Devices) == 1:
		return &comms.Error{Code: comms.CodeNotAllowed, Message: name + " is the last device of " + e.Name + ", and you cannot log in without a device; add another device first, or ask an operator to remove this one"}
	}
	e.Devices = slices.Delete(e.Devices, i, i+1)
	e.codeHash = "" // Invalidate the pending device code, which the removed device may know.
	return nil
}

// HasDefaultDeviceName reports whether the account's device with this key still has a default name, as devices added by older
// versions do.
func (d *Directory) HasDefaultDeviceName(name, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	i := e.deviceIndex(key)
	return i >= 0 && !e.Devices[i].hasCustomName()
}

// Since returns when a name was registered, in Unix milliseconds. If that was not recorded, it returns when the
// oldest device was added, or 0 if that is unknown too.
func (d *Directory) Since(name string) int64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFoldedName[Fold(name)]
	if e.Since == 0 && len(e.Devices) > 0 {
		return e.Devices[0].Added
	}
	return e.Since
}

// Devices lists an account's devices and webhooks. The callerKey is the key of the requesting device, or "" for an
// operator.
func (d *Directory) Devices(name, callerKey string) []comms.Device {
	d.mu.RLock()
	defer d.mu.RUnlock()
	devices := []comms.Device{}
	if e := d.withoutLapsedCredentials(d.byFoldedName[Fold(name)]); e.Name == name {
		for _, known := range e.Devices {
			device := comms.Device{Name: known.Name, Added: known.Added, Asks: known.Key == callerKey}
			if s := d.subscriptionOf(known); s != nil {
				device.PushHost, device.PushFailure = s.host(), s.Failure
			}
			devices = append(devices, device)
		}
		for _, p := range e.passkeys {
			devices = append(devices, comms.Device{Name: p.name, Added: p.added, Passkey: p.id})
		}
		for _, h := range e.Webhooks {
			devices = append(devices, h.describe(callerKey == ""))
		}
	}
	return devices
}

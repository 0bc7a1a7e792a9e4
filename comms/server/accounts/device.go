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

// maxDevices is how many devices a name has at most.
const maxDevices = 16

// Device is a computer or a program that logs in under a name.
type Device struct {
	Key   string // public key, as comms.Hello has it
	Name  string // differs from those of the entry's other devices
	Added int64  // Unix milliseconds; 0: not known
}

// newDevice returns a device about which only its key is known. Its name is made from the key.
func newDevice(key string) Device { return Device{Key: key, Name: nameFromKey(key)} }

// nameFromKey names a device that has not said how it is called.
func nameFromKey(key string) string {
	sum := sha256.Sum256([]byte(key))
	return "device-" + hex.EncodeToString(sum[:3])
}

// named reports whether the device has said how it is called.
func (d *Device) named() bool { return d.Name != nameFromKey(d.Key) }

// describe reads what Entry.value has written about the device.
func (d *Device) describe(text string) {
	added, name, _ := strings.Cut(text, ":")
	d.Added, _ = strconv.ParseInt(added, 10, 64) //nolint:errcheck // 0: not known
	if name != "" {
		d.Name = name
	}
}

// indexOf returns the index of the device with a key, below 0 if there is none.
func (e *Entry) indexOf(key string) int {
	return slices.IndexFunc(e.Devices, func(d Device) bool { return d.Key == key })
}

// changeDevices carries out a change of the devices that log in under the name, or of the code that
// adds one. The error is a *comms.Error.
func (e *Entry) changeDevices(c comms.ChangeName, now time.Time) error {
	known := e.indexOf(c.Key) >= 0
	adds := c.Do == comms.AddKey || c.Do == comms.AdmitKey
	switch {
	case !e.Claimed:
		return &comms.Error{Code: comms.CodeBadField, Message: "nobody has claimed the name " + c.User}
	case e.isBlocked() && c.Key != "" && !adds: // The owner asks. Blocking voids the code, so only an operator's later one adds a device.
		return e.refuse(c.User)
	case c.Do == comms.AdmitKey && known: // anybody can offer the key: to take it for proven would let them in without a code
		return &comms.Error{Code: comms.CodeBadCode, Message: "this key logs in as " + c.User + " by now: come again with it"}
	case c.Do == comms.AddKey && known: // again, as the answer was lost
	case adds && c.Code != "" && (c.Code != e.code || now.After(e.codeUntil)):
		return &comms.Error{Code: comms.CodeBadCode, Message: "this code is wrong, was used, or is older than 10 minutes; have another one shown"}
	case adds && len(e.Devices) >= maxDevices:
		return &comms.Error{Code: comms.CodeTooMany, Message: "the name " + c.User + " has 16 devices, and no more fit; remove one first"}
	case adds:
		e.add(c.Key, c.Device, now)
		if c.Code != "" {
			e.code = ""
		}
	case c.Key != "" && !known: // the device that asks was removed a moment ago
		return e.refuse(c.User)
	case c.Do == comms.RemoveKey:
		return e.remove(c.Device, c.Key)
	case c.Do == comms.RecoverCode:
		e.Devices, e.Hooks, e.Phone, e.Operator, e.Leaves = nil, nil, comms.Phone{}, false, 0 // whoever has the code is not yet known to be the owner
		fallthrough
	case c.Do == comms.AddCode:
		e.code, e.codeUntil = c.Code, now.Add(comms.DeviceCodeLifetime)
	}
	return nil
}

// add lets a device log in under the name. If it is there already, it gets the name that it says.
func (e *Entry) add(key, name string, now time.Time) {
	i := e.indexOf(key)
	if i < 0 {
		i = len(e.Devices)
		e.Devices = append(e.Devices, newDevice(key))
		e.Devices[i].Added = now.UnixMilli()
	}
	e.Tool = false
	if e.Claimed = true; name != "" && !e.Devices[i].named() {
		e.Devices[i].Name = e.unused(name)
	}
}

// unused returns a name for a device or hook that no other one of the entry has.
func (e *Entry) unused(name string) string {
	free := name
	taken := func() bool {
		return slices.ContainsFunc(e.Devices, func(d Device) bool { return d.Name == free }) || slices.ContainsFunc(e.Hooks, func(h Hook) bool { return h.Device == free })
	}
	for n := 2; taken(); n++ {
		end := fmt.Sprint("-", n)
		free = name[:min(len(name), comms.MaxDeviceName-len(end))] + end
	}
	return free
}

// remove takes a device or hook off the name. asks is the key with which the owner has logged in, "" if an operator
// removes it.
func (e *Entry) remove(name, asks string) error {
	e.Hooks = slices.DeleteFunc(e.Hooks, func(h Hook) bool { return h.Device == name })
	i := slices.IndexFunc(e.Devices, func(d Device) bool { return d.Name == name })
	switch {
	case i < 0: // it was a hook, or was removed before, and the answer was lost
		return nil
	case asks != "" && len(e.Devices) == 1:
		return &comms.Error{Code: comms.CodeNotAllowed, Message: name + " is the last device of " + e.Name + ", and without one you could not log in; an operator can remove it"}
	}
	e.Devices = slices.Delete(e.Devices, i, i+1)
	e.code = "" // the device may have shown it
	return nil
}

// Nameless reports whether a device that logs in under a name has not said how it is called: earlier
// versions did not ask.
func (d *Directory) Nameless(name, key string) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	i := e.indexOf(key)
	return i >= 0 && !e.Devices[i].named()
}

// Since returns when a name was claimed, in Unix milliseconds. Where that was not kept, it is when the oldest device
// that logs in under it was added; 0: that is not known.
func (d *Directory) Since(name string) int64 {
	d.mu.RLock()
	defer d.mu.RUnlock()
	e := d.byFolded[Fold(name)]
	if e.Since == 0 && len(e.Devices) > 0 {
		return e.Devices[0].Added
	}
	return e.Since
}

// Devices returns the devices that log in under a name, and its hooks. asks is the key of the one that wants to
// know, "" if it is none of them.
func (d *Directory) Devices(name, asks string) []comms.Device {
	d.mu.RLock()
	defer d.mu.RUnlock()
	devices := []comms.Device{}
	if e := d.byFolded[Fold(name)]; e.Name == name {
		for _, known := range e.Devices {
			devices = append(devices, comms.Device{Name: known.Name, Added: known.Added, Asks: known.Key == asks})
		}
		for _, h := range e.Hooks {
			room := h.Room
			if asks == "" { // an operator does not need to know with whom people talk
				room = comms.HidePrivateRooms(room)
			}
			devices = append(devices, comms.Device{Name: h.Device, Added: h.added, Room: room, Reads: h.Reads})
		}
	}
	return devices
}

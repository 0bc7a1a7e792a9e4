package chat

import (
	"context"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// Device prints a code that adds another device to the user's account. "list" lists the devices instead, and "remove
// NAME" revokes one.
func (c *commands) Device(args string) bool {
	s := c.session
	if !c.requireAccount() {
		return false
	}
	do, device, _ := strings.Cut(args, " ")
	device = strings.TrimSpace(device)
	start, st := c.accessInfo().WithCode(s.User()), *c.st
	var request func(context.Context) (text string, err error)
	switch {
	case args == "":
		request = func(ctx context.Context) (string, error) {
			code, err := s.NewDeviceCode(ctx)
			prompt := "type this there as your name: " + s.User() + " " + code
			if c.opts.Remote {
				prompt = "type this code there: " + code
			}
			return "On the other computer, run " + start + " and " + prompt + ". It is good once, for 10 minutes.", err
		}
	case args == "list":
		request = func(ctx context.Context) (string, error) {
			devices, err := s.Devices(ctx)
			return "You log in as " + s.User() + " on " + deviceNames(devices) + ". " + webhookNames(st, devices) + "/device remove NAME takes one off your name.", err
		}
	case do == "remove" && device != "":
		request = func(ctx context.Context) (string, error) {
			return device + " cannot log in or speak as " + s.User() + " any more, and is put out within seconds.", s.RemoveDevice(ctx, device)
		}
	default:
		c.Say("/device takes nothing, list, or remove and the name of a computer that is in the list")
		return false
	}
	c.printResult(request)
	return true
}

// Hook creates a webhook that posts to a room as the user, and prints its URL.
func (c *commands) Hook(room string) bool {
	if !c.requireAccount() {
		return false
	}
	s, label := c.session, c.st.Label(room)
	c.printResult(func(ctx context.Context) (string, error) {
		hook, err := s.NewHook(ctx, s.User(), room, false)
		return "What a tool posts to " + hook.Address + " appears in " + label + " as said by you. Show the address to nobody else; /device list has its hook, and /device remove takes it back.", err
	})
	return true
}

// deviceNames returns a comma-separated list of a user's devices.
func deviceNames(devices []comms.Device) string {
	var names []string
	for _, d := range devices {
		if d.Room != "" {
			continue // an entry with a room is a webhook, not a device
		}
		name := textio.OneLine(d.Name)
		if d.Asks {
			name += " (this one)"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// webhookNames returns a sentence that lists a user's webhooks and their rooms, or "" if there are none.
func webhookNames(st state.State, devices []comms.Device) string {
	var names []string
	for _, d := range devices {
		description := "speaks in"
		if d.Reads {
			description = "reads"
		}
		if d.Room != "" {
			names = append(names, textio.OneLine(d.Name)+" ("+description+" "+st.Label(d.Room)+")")
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "Your hooks are " + strings.Join(names, ", ") + ". "
}

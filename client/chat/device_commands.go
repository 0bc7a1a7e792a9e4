package chat

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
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
	var request func(context.Context) (text string, err error)
	switch {
	case args == "" || args == "add":
		c.addDevice()
		return true
	case args == "list":
		c.listDevices()
		return true
	case (do == "remove" || do == "revoke") && device != "":
		request = func(ctx context.Context) (string, error) {
			text := device + " is revoked. It can no longer log in or post as " + s.User() + ", and is disconnected within seconds."
			list, _ := s.DeviceList(ctx) // After an error, only the advice is missing.
			isDevice := func(d comms.Device) bool { return d.Name == device && d.Room == "" }
			if list.Identity != "" && slices.ContainsFunc(list.Devices, isDevice) {
				text += " " + signon.RevokeAdvice
			}
			return text, s.RemoveDevice(ctx, device)
		}
	default:
		c.Say("usage: /device, /device list or /device remove NAME")
		return false
	}
	c.printResult(request)
	return true
}

// DescribeRecovery returns the sentence with which a device list shows a recovery by an operator. clock is the
// layout of a time of day.
func DescribeRecovery(r comms.Recovery, zone *time.Location, clock string) string {
	at := time.UnixMilli(r.Time).In(zone).Format("2 January 2006 at " + clock)
	return "The operator " + textio.OneLine(r.By) + " recovered this account on " + at + "."
}

// addDevice prints a device code and, if the cluster has a web client, a link that contains it.
func (c *commands) addDevice() {
	s, active := c.session, c.st.Active
	start := c.accessInfo().WithCode(s.User())
	c.effects.Request(func(ctx context.Context) func() {
		code, err := s.NewDeviceCode(ctx)
		if err != nil {
			return func() { c.showError(err) }
		}
		web := WebURL(ctx, s, c.opts.Web)
		return func() {
			if c.opts.Browser {
				c.printIn(active, "Open "+access.DeviceLink(web, s.User(), code)+" on the other device, or sign in there with the code "+
					code+". The code works once and expires in 10 minutes.")
				return
			}
			prompt := "enter this as the username: " + s.User() + " " + code
			if c.opts.Remote {
				prompt = "enter this code: " + code
			}
			c.printIn(active, "On the other device, run "+start+" and "+prompt+". The code works once and expires in 10 minutes.")
			if web != "" {
				link := access.DeviceLink(web, s.User(), code)
				c.printIn(active, "Or open this link in its browser: "+link)
				c.printIn(active, "Or use the link in its terminal: "+access.LinkCommand(link))
				c.emit(DeviceLinkCreated{link})
			}
		}
	})
}

// WebURL returns the URL of the cluster's web client: known if that is not empty, or else what a router reports. It
// returns "" if there is none, or if the request fails.
func WebURL(ctx context.Context, s *client.Session, known string) string {
	if known != "" {
		return known
	}
	return command.FetchWebURL(ctx, s)
}

// Hook creates a webhook that posts to a room as the user, and prints its URL.
func (c *commands) Hook(room string) bool {
	if !c.requireAccount() {
		return false
	}
	s, label := c.session, c.st.Label(room)
	c.printResult(func(ctx context.Context) (string, error) {
		hook, err := s.NewHook(ctx, s.User(), room, false)
		return "Webhook created. Anything posted to " + hook.Address + " appears in " + label + " under your name. Keep the URL secret. /device list shows your webhooks, and /device remove NAME revokes one.", err
	})
	return true
}

// listDevices runs /device list.
func (c *commands) listDevices() {
	c.Query(command.QueryOptions{}, func(ctx context.Context, s *client.Session) (command.Lines, error) {
		devices, err := s.Devices(ctx)
		if err != nil {
			return nil, err
		}
		recoveries, err := s.Recoveries(ctx)
		return func(st state.State) []string {
			lines := st.ListLines("Devices of "+s.User()+":", deviceNames(devices), ", ")
			if webhooks := webhookNames(st, devices); webhooks != nil {
				lines = append(lines, st.ListLines("Webhooks:", webhooks, ", ")...)
			}
			for _, r := range recoveries {
				lines = append(lines, DescribeRecovery(r, c.Location(), c.ClockLayout()))
			}
			return append(lines, "/device remove NAME revokes access.")
		}, err
	})
}

// deviceNames describes a user's devices.
func deviceNames(devices []comms.Device) (names []string) {
	for _, d := range devices {
		if d.Room != "" {
			continue // an entry with a room is a webhook, not a device
		}
		name := textio.OneLine(d.Name)
		if d.Asks {
			name += " (this device)"
		}
		if d.PushFailure != "" {
			name += " (notifications fail: " + textio.OneLine(d.PushFailure) + ")"
		}
		names = append(names, name)
	}
	return names
}

// webhookNames describes a user's webhooks, with their rooms.
func webhookNames(st state.State, devices []comms.Device) (names []string) {
	for _, d := range devices {
		description := "posts to"
		if d.Reads {
			description = "reads"
		}
		if d.Room != "" {
			names = append(names, textio.OneLine(d.Name)+" ("+description+" "+st.Label(d.Room)+")")
		}
	}
	return names
}

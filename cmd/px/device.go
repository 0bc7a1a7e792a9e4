package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

// addDevice prints a one-time code with which another device can log in to the account.
func addDevice(c *cli.Context, name string) error {
	s, err := dial(c.Context, c, c.String("router"), client.Options{User: name, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	return askWithTimeout(c, "", func(ctx context.Context) error {
		code, err := s.NewDeviceCode(ctx)
		if err == nil {
			printCode(name, code)
		}
		return err
	})
}

// recoverUser prints a recovery code for a user who has lost all devices. It requires operator access. The account's
// keys are revoked immediately, because someone else may have found a device.
func recoverUser(c *cli.Context, name string) error {
	if err := cmdline.Confirm(c, "Remove them?", "this removes all devices of "+name+", and prints a recovery code"); err != nil {
		return err
	}
	code := comms.NewDeviceCode()
	err := sendAccountChange(c, comms.ChangeName{User: name, Do: comms.RecoverCode, Code: comms.HashDeviceCode(name, code)})
	if err == nil {
		fmt.Fprintf(os.Stderr, "px: the devices that %s had cannot log in any more\n", name)
		printCode(name, code)
	}
	return err
}

// printCode prints a device code on standard output, and instructions on standard error.
func printCode(name, code string) {
	fmt.Println(code)
	fmt.Fprintf(os.Stderr, "px: good once, for 10 minutes: px client asks for it on the other computer, or px people claim --code %s %s\n", code, name)
}

// listDevices prints an account's devices and webhooks.
func listDevices(c *cli.Context, name string) error {
	return withAccount(c, name, func(ctx context.Context, n accountAccess) error {
		devices, err := n.devices(ctx)
		if err != nil {
			return err
		}
		return printDevices(devices)
	})
}

// removeDevice revokes the device or webhook named on the command line.
func removeDevice(c *cli.Context, name string) error {
	device := c.Args().Get(2)
	err := withAccount(c, name, func(ctx context.Context, n accountAccess) error {
		devices, err := n.devices(ctx)
		switch {
		case err != nil:
			return err
		case !slices.ContainsFunc(devices, func(d comms.Device) bool { return d.Name == device }):
			return fmt.Errorf("%s has no device %s", name, device) // The server would report success for an unknown device.
		}
		return n.change(ctx, comms.ChangeName{User: name, Do: comms.RemoveKey, Device: device, Why: c.String("why")})
	})
	if err == nil {
		fmt.Printf("%s cannot log in or speak as %s any more, and is put out within seconds\n", device, name)
	}
	return err
}

// accountAccess lists and changes one account's devices and webhooks, as its owner or as an operator.
type accountAccess struct {
	session *client.Session // a router session, not necessarily logged in to this account
	devices func(context.Context) ([]comms.Device, error)
	change  func(context.Context, comms.ChangeName) error
}

// actingUser returns the user who acts on the account name. That is the account's owner if this device has its key
// and --secret-file is not set. Otherwise it is an operator: --user, or "" for the cluster secret.
func actingUser(c *cli.Context, name string) (user string, err error) {
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return "", err
	}
	key, err := profile.Key(name, routers)
	if key != nil && c.String("secret-file") == "" {
		return name, err
	}
	return c.String("user"), err
}

// withAccount logs in as the actingUser and calls do. An operator without the cluster secret may only change accounts
// that were created for webhooks.
func withAccount(c *cli.Context, name string, do func(context.Context, accountAccess) error) error {
	user, err := actingUser(c, name)
	if err != nil {
		return err
	}
	if user != "" {
		return queryAs(c, user, "", func(ctx context.Context, s *client.Session) error {
			devices := func(ctx context.Context) ([]comms.Device, error) { return s.DevicesOf(ctx, name) }
			return do(ctx, accountAccess{s, devices, s.ChangeName})
		})
	}
	operator, err := newOperator(c)
	if err != nil {
		return fmt.Errorf("this computer has no key for %s, and without one only operators can do that: %w", name, err)
	}
	return operator.query("", func(ctx context.Context, s *client.Session) error {
		devices := func(ctx context.Context) ([]comms.Device, error) {
			answer, err := operator.Ask(ctx, s, comms.ListDevices{User: name})
			list, _ := answer.(comms.DeviceList)
			return list.Devices, err
		}
		change := func(ctx context.Context, change comms.ChangeName) error { return operator.Change(ctx, s, change) }
		return do(ctx, accountAccess{s, devices, change})
	})
}

// printDevices prints a table of devices and webhooks.
func printDevices(devices []comms.Device) error {
	return printTable(os.Stdout, func(w io.Writer) {
		for _, d := range devices {
			var notes []string
			place := "#" + d.Room
			if comms.CheckRoomName(d.Room) != nil { // Operators are not shown the names of private rooms.
				place = "a private room"
			}
			if d.Reads {
				notes = append(notes, "reads "+place)
			} else if d.Room != "" {
				notes = append(notes, "speaks in "+place)
			}
			if d.Added != 0 {
				notes = append(notes, "added "+time.UnixMilli(d.Added).Format("2006-01-02 15:04"))
			}
			if d.Asks {
				notes = append(notes, "this one")
			}
			fmt.Fprintf(w, "%s\t%s\n", markup.Clean(d.Name), strings.Join(notes, ", "))
		}
	})
}

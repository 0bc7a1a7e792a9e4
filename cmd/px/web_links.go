package main

import (
	"context"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
)

// clusterWebURL returns the URL of the cluster's web client, or "" if it has none or cannot be asked. It logs in as
// --user, or with the cluster secret.
func clusterWebURL(c *cli.Context) (web string) {
	_ = runLoggedIn(c, asOperator, "", func(ctx context.Context, l login) error {
		web = chat.WebURL(ctx, l.session, "")
		return nil
	})
	return web
}

// printWebLink prints a link on standard error, with its command and QR code if that is a terminal.
func printWebLink(link string) {
	fmt.Fprintf(os.Stderr, "px: in a browser, open %s\n", link)
	if term.IsTerminal(int(os.Stderr.Fd())) { // A script that extracts the link expects it once.
		fmt.Fprintln(os.Stderr, "px: in a terminal, run", access.LinkCommand(link))
	}
	printQRCode(link)
}

// printQRCode prints the QR code of a link on standard error, if that is a terminal.
func printQRCode(link string) {
	if !term.IsTerminal(int(os.Stderr.Fd())) {
		return
	}
	for _, line := range access.NewQRCode(link).Lines() {
		fmt.Fprintf(os.Stderr, "\x1b[30;107m%s\x1b[m\n", line) // black on white, whatever the terminal's colours are
	}
}

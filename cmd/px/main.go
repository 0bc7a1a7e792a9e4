package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	_ "time/tzdata" // for systems without zone files

	_ "golang.org/x/crypto/x509roots/fallback" // for systems without CA certificates

	"positivity-exchange/client/markup"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/resources/zones"
)

// Exit codes.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitInterrupted = 130
)

func main() {
	service.LimitMemory()
	loadLocalZone()
	ctx, editing := tui.WithEditor(context.Background())
	ctx, cancel := service.WithSignals(ctx, editing, exitInterrupted)
	defer cancel()
	err := cmdline.Run(ctx, newApp(), os.Args)
	if code := exitCode(ctx, err, os.Stderr); code != 0 {
		os.Exit(code)
	}
}

// loadLocalZone applies the variable TZ again. The TOML library reads the local zone while it is initialized, before
// time/tzdata has registered its copy, which leaves a system without zone files in UTC.
func loadLocalZone() {
	if zone := zones.Load(strings.TrimPrefix(os.Getenv("TZ"), ":")); zone != nil {
		time.Local = zone
	}
}

// exitCode returns the exit code for a command's error. It prints the error, unless the command was interrupted or
// was a dry run.
func exitCode(ctx context.Context, err error, to io.Writer) int {
	switch {
	case err == nil, errors.Is(err, cmdline.ErrDryRun):
		return 0
	case errors.Is(err, service.ErrInterrupted), errors.Is(err, context.Canceled) && ctx.Err() != nil:
		return exitInterrupted
	}
	fmt.Fprintln(to, "px:", markup.Clean(err.Error())) // Part of the text may come from a server.
	if errors.Is(err, cmdline.ErrUsage) {
		return exitUsage
	}
	return exitFailed
}

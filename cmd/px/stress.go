package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/cmd/internal/service"
)

func stressCommand() *cli.Command {
	return &cli.Command{
		Name: "stress", Usage: "load-test a cluster and verify every response", UsageText: "px stress [OPTIONS] PROFILE\nexample: px stress fanout --duration 10s",
		Description: "PROFILE is one of:\n" + profileLines() +
			"\n\nLegacy clients use the original px protocol. Flags override the profile's parameters. The test uses the rooms #stress-0, #stress-1 and so on. These rooms are\n" +
			"created if they do not exist, and remain after the test. The exit status is 1 if a server response failed verification, or if the test could not be completed.\n\n" +
			"--json prints an object. Keys with \"_us\" in their name are in microseconds, and keys with \"seconds\" in their name are in seconds. The durations under \"profile\" are in nanoseconds. Memory is in bytes.",
		Flags: append(profileFlags(),
			routerFlag(),
			&cli.IntSliceFlag{Name: "pid", Usage: "measure the CPU and memory use of the server process `PID`; may be repeated. By default, px measures the shards on this machine. The profile \"original\" also measures the routers", EnvVars: []string{cmdline.EnvName("pid")}},
			objectJSONFlag(),
		),
		Action: runStress,
	}
}

func profileLines() string {
	var lines []string
	for _, p := range stress.Profiles() {
		lines = append(lines, "  "+p.Name+"  "+describeProfile(p))
	}
	return strings.Join(lines, "\n")
}

// describeProfile describes a profile for the help. The report uses p.Describe, whose wording scripts may depend on.
func describeProfile(p stress.Profile) string {
	clients := count(p.Sessions, "session")
	if p.Original {
		clients = count(p.Sessions, "legacy client")
	}
	parts := []string{fmt.Sprintf("%s in %s; each session joins %s", clients, count(p.Rooms, "room"), count(p.Joins, "room"))}
	senders := count(p.Senders, "sender") + " per room"
	if p.Senders == stress.All {
		senders = "all sessions send"
	}
	switch {
	case p.Window > 0:
		parts = append(parts, fmt.Sprintf("%s, each with up to %s awaiting acknowledgement", senders, count(p.Window, "message")))
	case p.Rate > 0:
		parts = append(parts, fmt.Sprintf("%s, %g messages per second in total", senders, p.Rate))
	case p.Every > 0:
		parts = append(parts, fmt.Sprintf("%s one message every %s", senders, cmdline.ShortDuration(p.Every)))
	default:
		parts = append(parts, "no messages")
	}
	if p.Ramp > 0 {
		parts = append(parts, "sessions are opened gradually over "+cmdline.ShortDuration(p.Ramp))
	}
	if p.Talk > 0 {
		parts = append(parts, "a new session replaces each session that has sent "+count(p.Talk, "message")+" per room")
	}
	if p.Flood {
		parts = append(parts, "px measures twice, the second time while abusive clients flood the server")
	}
	return strings.Join(parts, "; ")
}

// profileFlags returns the flags that override the parameters of a load profile.
func profileFlags() []cli.Flag {
	number := func(name, usage string) cli.Flag {
		return &cli.IntFlag{Name: name, Usage: usage, EnvVars: []string{cmdline.EnvName(name)}, DefaultText: "set by the profile"}
	}
	span := func(name, usage string) cli.Flag {
		return &cli.DurationFlag{Name: name, Usage: usage, EnvVars: []string{cmdline.EnvName(name)}, DefaultText: "set by the profile"}
	}
	return []cli.Flag{
		number("room-count", "use `N` rooms"),
		number("sessions", "open `N` sessions in total"),
		number("joins", "make each session join `N` rooms"),
		number("senders", "let `N` sessions post in each room; a value of -1 lets all sessions post"),
		number("window", "allow each sender up to `N` unacknowledged messages per room. A sender sends its next message as soon as an acknowledgement arrives"),
		&cli.Float64Flag{Name: "rate", Usage: "send `N` messages per second in total, without waiting for acknowledgements", EnvVars: []string{cmdline.EnvName("rate")}, DefaultText: "set by the profile"},
		span("every", "make each session send one message every `TIME`, without waiting for acknowledgements"),
		number("size", "message size in `BYTES`"),
		number("messages", "stop sending after `N` messages in total"),
		number("talk", "close each session once it has sent `N` messages per room, and open a new session in its place"),
		span("warmup", "send traffic for `TIME` before measuring"),
		span("duration", "measure for `TIME`"),
		span("ramp", "open the sessions at a steady rate over `TIME`, instead of all at once"),
	}
}

// stressProfile returns the profile named by the argument, with the flags' overrides applied.
func stressProfile(c *cli.Context) (stress.Profile, error) {
	if c.Args().Len() != 1 {
		return stress.Profile{}, cmdline.Usagef("px stress requires one profile; px stress --help lists them")
	}
	p, err := stress.Named(c.Args().First())
	if err != nil {
		return p, cmdline.Usagef("%s", err)
	}
	set := func(name string, to *int) {
		if c.IsSet(name) {
			*to = c.Int(name)
		}
	}
	setSpan := func(name string, to *time.Duration) {
		if c.IsSet(name) {
			*to = c.Duration(name)
		}
	}
	set("room-count", &p.Rooms)
	set("sessions", &p.Sessions)
	set("joins", &p.Joins)
	set("senders", &p.Senders)
	set("size", &p.Size)
	set("messages", &p.Messages)
	set("talk", &p.Talk)
	setSpan("warmup", &p.Warmup)
	setSpan("duration", &p.Duration)
	setSpan("ramp", &p.Ramp)
	if c.IsSet("window") || c.IsSet("rate") || c.IsSet("every") {
		p.Window, p.Rate, p.Every = c.Int("window"), c.Float64("rate"), c.Duration("every")
		if p.Senders == 0 {
			p.Senders = stress.All
		}
	}
	if err := p.Check(); err != nil {
		return p, cmdline.Usagef("%s", err)
	}
	return p, nil
}

func runStress(c *cli.Context) error {
	p, err := stressProfile(c)
	if err != nil {
		return err
	}
	secure, err := clientTLS(c)
	if err != nil {
		return err
	}
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return err
	}
	px := stress.NewPx(routers, secure)
	line := cmdline.NewProgressLine(os.Stderr)
	opts := stress.Options{Pids: c.IntSlice("pid"), Progress: stressProgress(&line)}
	var dialect stress.Dialect = px
	servers := px.Addrs
	if p.Flood {
		opts.Flood = px
	}
	if p.Original {
		original := stress.Legacy{Px: px}
		dialect, servers, opts.Guests = original, original.Addrs, px
	}
	if len(opts.Pids) == 0 {
		opts.Find = func() []int { return stress.Listeners(servers()) }
	}
	if _, err := stress.UsageOf(opts.Pids); err != nil { // Report a wrong --pid before the load starts.
		return err
	}
	result, err := stress.Run(c.Context, dialect, p, opts)
	if c.Context.Err() != nil && errors.Is(err, context.Canceled) {
		err = service.ErrInterrupted
	}
	line.Clear()
	if c.Bool("json") {
		err = errors.Join(err, json.NewEncoder(os.Stdout).Encode(result))
	} else {
		result.Print(os.Stdout)
	}
	return err
}

// stressProgress returns a callback that shows a run's progress. On a terminal it updates the progress line;
// otherwise it prints a line after the first second and then every ten seconds.
func stressProgress(line *cmdline.ProgressLine) func(stress.Progress) {
	calls := 0
	return func(p stress.Progress) {
		text := fmt.Sprintf("%-8s %4.0f s  %d sessions  %d sent  %d unacknowledged  %.0f deliveries/s  %d wrong", p.Phase, p.Elapsed.Seconds(),
			p.Sessions, p.Tally.Sent, p.Tally.Sent-p.Tally.Acknowledged, p.Rate, p.Tally.Wrong())
		line.Set(text)
		if calls++; !line.OnTerminal && calls%10 == 1 {
			fmt.Fprintln(line.Out, text)
		}
	}
}

package tui

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// remoteBacklog is how many earlier records line mode prints when a remote user opens a room.
const remoteBacklog = 20

// IsLineTerminal reports whether a value of TERM names a terminal without cursor addressing, which needs line mode.
func IsLineTerminal(term string) bool {
	return term == "" || term == "unknown" || strings.HasPrefix(term, "dumb")
}

// RemotePlainOptions configures RemotePlain.
type RemotePlainOptions struct {
	In   io.Reader // complete lines
	Out  io.Writer
	User string // empty: a guest
	SSH  string // as in Options
	TZ   string // the user's TZ environment variable

	Warning string                                                                  // printed first
	LogIn   func(ctx context.Context, opts client.Options) (*client.Session, error) // as in Options
}

// RemotePlain logs in a remote user and runs Plain for that user. Like Plain, it never marks a message as read.
func RemotePlain(ctx context.Context, opts RemotePlainOptions) error {
	in := bufio.NewReader(opts.In)
	notice := func(text string) { fmt.Fprintln(opts.Out, "* "+oneLine(text)) }
	if opts.Warning != "" {
		notice(opts.Warning)
	}
	s, err := logInByLines(ctx, in, notice, loginRequest{name: opts.User, persist: true, logIn: opts.LogIn})
	if err != nil {
		return err
	}
	notice("you are " + s.User() + ", in line mode; /help lists the commands")
	err = Plain(ctx, PlainOptions{
		Session: s, Room: state.General, In: in, Out: opts.Out, Zone: loadZone(strings.TrimPrefix(opts.TZ, ":")), Backlog: remoteBacklog, RegisterHint: "logging in with an SSH key",
		AccessInstructions: newAccessInfo(Options{Terminal: &Terminal{}, SSH: opts.SSH}, "", nil).instructions(),
	})
	return errors.Join(err, s.Close())
}

// logInByLines logs in. If the name is refused or needs an invitation, it asks for another name or a code, as the
// connect page does.
func logInByLines(ctx context.Context, in *bufio.Reader, notice func(string), request loginRequest) (*client.Session, error) {
	for {
		result, err := dialSession(ctx, client.Options{User: request.name}, request)
		var refused *client.RefusedError
		switch {
		case err == nil && errors.As(result.claimErr, &refused) && refused.Code == comms.CodeNameTaken:
			if err := result.session.Close(); err != nil {
				return nil, err
			}
		case err == nil && result.claimErr != nil:
			notice(request.name + " is not registered to you: " + result.claimErr.Error())
			return result.session, nil
		case err == nil:
			return result.session, nil
		case !errors.As(err, &refused):
			return nil, err
		}
		for reason := refused.Message; reason != ""; {
			notice(reason)
			notice("type a username, followed by an invitation or device code if you have one; an empty line logs you in as a guest")
			line, err := in.ReadSlice('\n') // a longer line than the buffer holds is an error
			if err != nil {
				return nil, fmt.Errorf("no username was entered: %w", err)
			}
			page := state.Connect{Name: state.NewInput(strings.TrimSpace(string(line)))}
			reason = ""
			if request.name, request.code, err = page.Who(); err != nil {
				reason = err.Error()
			}
		}
	}
}

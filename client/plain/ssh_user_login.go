package plain

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// remoteBacklog is how many earlier records line mode prints when a remote user opens a room.
const remoteBacklog = 20

// RemoteOptions configures RunRemote.
type RemoteOptions struct {
	In   io.Reader // the user's input, delivered in complete lines
	Out  io.Writer
	User string // the username; empty: log in as a guest
	SSH  string // host, or host:port, of the SSH gateway; empty if unknown
	TZ   string // the user's TZ environment variable

	Warning string                                                                  // a notice printed before the login; may be empty
	LogIn   func(ctx context.Context, opts client.Options) (*client.Session, error) // connects with the remote user's credentials
}

// RunRemote logs in a remote user and runs Run for that user. Like Run, it never marks a message as read.
func RunRemote(ctx context.Context, opts RemoteOptions) error {
	in := bufio.NewReader(opts.In)
	notice := func(text string) { fmt.Fprintln(opts.Out, "* "+textio.OneLine(text)) }
	if opts.Warning != "" {
		notice(opts.Warning)
	}
	s, err := logInByLines(ctx, in, notice, chat.LoginRequest{Name: opts.User, Persist: true, LogIn: opts.LogIn})
	if err != nil {
		return err
	}
	defer s.Close()
	notice("you are " + s.User() + ", in line mode; /help lists the commands")
	return Run(ctx, Options{
		Session: s, Room: state.General, In: in, Out: opts.Out,
		DisplayNames: true, Backlog: remoteBacklog, SSH: opts.SSH, TZ: opts.TZ,
	})
}

// logInByLines logs in. If the name is refused or needs an invitation, it asks for another name or a code, as the
// connect page does.
func logInByLines(ctx context.Context, in *bufio.Reader, notice func(string), request chat.LoginRequest) (*client.Session, error) {
	for {
		result, err := chat.LogIn(ctx, client.Options{User: request.Name}, request)
		var refused *client.RefusedError
		switch {
		case err == nil && errors.As(result.ClaimErr, &refused) && refused.Code == comms.CodeNameTaken:
			if err := result.Session.Close(); err != nil {
				return nil, err
			}
		case err == nil && result.ClaimErr != nil:
			notice(request.Name + " is not registered to you: " + result.ClaimErr.Error())
			return result.Session, nil
		case err == nil:
			return result.Session, nil
		case !errors.As(err, &refused):
			return nil, err
		}
		prompt := "type a username, followed by an invitation or device code if you have one"
		if why := access.Reason(refused); why == "" || why == comms.ReasonInvitation {
			prompt += "; an empty line logs you in as a guest"
		}
		for reason := refused.Message; reason != ""; {
			notice(reason)
			notice(prompt)
			line, err := in.ReadSlice('\n') // a longer line than the buffer holds is an error
			if err != nil {
				return nil, fmt.Errorf("no username was entered: %w", err)
			}
			page := state.Connect{Name: lineedit.NewInput(strings.TrimSpace(string(line)))}
			reason = ""
			if request.Name, request.Code, err = page.Who(); err != nil {
				reason = err.Error()
			}
		}
	}
}

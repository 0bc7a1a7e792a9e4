package pipe

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// fatalSessionError returns an error if the event means that the session cannot recover: another cluster answers at
// the router's address, or the routers reject the user's name. Without this check the command would wait forever.
func fatalSessionError(e client.Event) error {
	link, is := e.(client.RouterLink)
	var refused *client.RefusedError
	switch {
	case is && errors.Is(link.Err, client.ErrAnotherCluster):
		return fmt.Errorf("%w at %s", link.Err, link.Addr)
	case is && errors.As(link.Err, &refused):
		return refused
	}
	return nil
}

// explainRevocation replaces the error with which a server rejects the key of a session that was logged in to an
// account. The server's text is meant for strangers, so it does not mention the revocation.
func explainRevocation(s *client.Session, err error) error {
	if refusal.Code(err) != comms.CodeNameTaken || !s.Own() {
		return err
	}
	if reason := access.Reason(err); reason != "" && reason != comms.ReasonPrivate {
		return err // Single sign-on also rejects valid keys.
	}
	return fmt.Errorf("this device was removed from the account %s; see px device add --help", s.User())
}

// recordOutage updates outage, which tracks why the cluster is unavailable, with a session event, and immediately
// prints why a shard is not accepting messages. Otherwise a command without a timeout would wait silently.
func recordOutage(w io.Writer, outage *textio.Outage, e client.Event) {
	outage.Observe(e)
	if held, is := e.(client.Held); is {
		printRefusal(w, held.Room, held.Err)
	}
}

// printOutage prints what the command is waiting for during an outage.
func printOutage(w io.Writer, outage *textio.Outage) {
	for _, line := range outage.Lines() {
		fmt.Fprintf(w, "px: %s; trying again\n", markup.Clean(line))
	}
}

// printRefusal prints why a room's shard is temporarily rejecting a request, and reports whether it printed anything.
// If codes are given, it only prints errors with one of those codes.
func printRefusal(w io.Writer, room string, err error, codes ...string) bool {
	refused, ok := errors.AsType[*client.RefusedError](err)
	if !ok || len(codes) > 0 && !slices.Contains(codes, refused.Code) {
		return false
	}
	fmt.Fprintf(w, "px: #%s: %s; trying again\n", room, markup.Clean(refused.Error()))
	return true
}

package faulttest

import (
	"context"
	"errors"
	"fmt"

	"positivity-exchange/client"
)

// startAccountUsers starts the users who need accounts: they edit and delete messages, ban a user, and post in a
// private room.
func (l *Load) startAccountUsers(ctx context.Context) error {
	if err := l.editor.start(ctx); err != nil {
		return err
	}
	l.accessTests = newAccessTests(l)
	for _, d := range l.accessTests {
		if err := d.start(ctx); err != nil {
			return fmt.Errorf("#%s: %w", d.room, err)
		}
	}
	return nil
}

// checkAccountUsers verifies the rooms of the users that startAccountUsers has started, by reading the rooms through
// newly started processes.
func (l *Load) checkAccountUsers(ctx context.Context, router string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*startTimeout)
	defer cancel()
	before := len(l.errs)
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}})
	if err != nil {
		return err
	}
	defer s.Close()
	discardEvents(s)
	errs := []error{l.editor.checkFinal(ctx, s)}
	for _, d := range l.accessTests {
		errs = append(errs, d.checkAt(ctx, router))
	}
	return errors.Join(append(errs, l.errs[before:]...)...)
}

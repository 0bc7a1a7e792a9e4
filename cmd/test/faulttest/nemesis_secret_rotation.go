package faulttest

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

func secretNemeses() []Nemesis {
	return []Nemesis{
		{Name: "secret", MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: rotateSecret},
	}
}

// rotationStepTimeout is how long one rotation step may take. px refuses to continue while another nemesis keeps a
// node frozen.
const rotationStepTimeout = time.Minute

// rotateSecret rotates the cluster secret as an operator would. Afterwards every shard must reject the old secret.
func rotateSecret(ctx context.Context, e *Episode) error {
	if len(e.Cluster.Live("router")) == 0 {
		return errNoFreeTarget
	}
	former, err := membership.ReadSecret(e.Cluster.data, "", "")
	if err != nil {
		return err
	}
	for _, step := range []string{"new", "use", "drop"} {
		e.RecordStart("all")
		var refused error
		late := waitFor(ctx, rotationStepTimeout, "change of the secret", func() bool {
			refused = e.Cluster.command(ctx, "secret", e.Cluster.operatorFlags(), step)
			return refused == nil
		})
		if late != nil {
			return errors.Join(late, refused)
		}
		if err := e.Cluster.readSecret(); err != nil {
			return err
		}
		sleep(ctx, e.Length/3)
	}
	for _, p := range e.Cluster.Live("shard") {
		// A shard that was frozen meanwhile reloads the file when it resumes.
		err := waitFor(ctx, convergeTimeout, "refusal of the former secret by "+p.Name, func() bool {
			asking, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_, err := app.AskAsOperator(asking, nil, p.Client, former.Present, comms.Status{})
			return err != nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// readSecret reloads the cluster secret that the test process uses.
func (c *Cluster) readSecret() error {
	secret, err := membership.ReadSecret(c.data, "", "")
	if err == nil {
		c.keys.Replace(secret.Present, secret.Others()...)
	}
	return err
}

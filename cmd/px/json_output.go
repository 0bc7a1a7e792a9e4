package main

import (
	"encoding/json"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// objectJSONFlag returns the --json flag of a command that prints one object.
func objectJSONFlag() cli.Flag { return cmdline.JSONFlag("print a JSON object") }

// linesJSONFlag returns the --json flag of a command that prints a list.
func linesJSONFlag() cli.Flag { return cmdline.JSONFlag("print one JSON object per line") }

// printJSON prints each value as one line of JSON.
func printJSON[T any](c *cli.Context, values ...T) error {
	out := json.NewEncoder(c.App.Writer)
	for _, value := range values {
		if err := out.Encode(value); err != nil {
			return err
		}
	}
	return nil
}

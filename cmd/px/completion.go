package main

import (
	"io"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/docs"
)

func completionCommand() *cli.Command {
	return &cli.Command{
		Name: "completion", Usage: "print a shell completion script",
		UsageText: "px completion bash|zsh|fish\nexample: source <(px completion bash)\nexample: px completion fish | source",
		Description: "The script completes commands, subcommands and flags. To load the script in every new shell, add a line like " +
			"the examples above to the shell's startup file, such as ~/.bashrc. If you installed px from a system package, the scripts are already installed.",
		Action: func(c *cli.Context) error {
			file, known := cmdline.CompletionFiles[c.Args().First()]
			if !known || c.NArg() != 1 {
				return cmdline.Usagef("px completion requires a shell: bash, zsh or fish")
			}
			files := map[string]string{}
			if err := addCompletions(files, c.App); err != nil {
				return err
			}
			_, err := io.WriteString(c.App.Writer, files[file])
			return err
		},
	}
}

// addCompletions adds the completion scripts to files.
func addCompletions(files map[string]string, app *cli.App) error {
	return cmdline.AddCompletions(files, app, map[string][]string{
		"help":         slices.Compact(slices.Sorted(slices.Values(slices.Concat(commandNames(app), docs.Topics())))),
		"completion":   slices.Sorted(maps.Keys(cmdline.CompletionFiles)),
		"registration": registrationPolicies,
	})
}

package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/docs"
)

func helpCommand() *cli.Command {
	return &cli.Command{
		Name: "help", Usage: "print the help for a command, or a page of the manual",
		UsageText: "px help [COMMAND | TOPIC | WORD...]\nexample: px help user register\nexample: px help storage | less",
		Description: "The manual is built into px, and its pages are printed as Markdown. If a topic has the name of a command, " +
			"add .md to print the manual page instead of the command's help, as in px help setup.md. " +
			"For other words, such as tls, px lists the manual's sections that contain them. The topics are:\n" + topicLines(),
		Action: runHelp,
	}
}

// topicLines returns a table of the manual's pages and their titles.
func topicLines() string {
	var lines strings.Builder
	for _, topic := range docs.Topics() {
		lines.WriteString("  " + topic + "  " + cmp.Or(docs.Title(topic), topic) + "\n")
	}
	return lines.String()
}

func runHelp(c *cli.Context) error {
	words := strings.Fields(strings.Join(c.Args().Slice(), " "))
	text, err := helpText(c.App, words)
	if err == nil {
		_, err = io.WriteString(c.App.Writer, text)
		return err
	}
	headings := docs.Search(strings.Join(words, " "))
	if len(headings) == 0 {
		return err
	}
	return printTable(c.App.Writer, func(w io.Writer) {
		fmt.Fprintln(w, "SECTION\tPAGE")
		for _, heading := range headings {
			if c.App.Command(heading.Topic) != nil {
				heading.Topic += ".md"
			}
			fmt.Fprintf(w, "%s\tpx help %s\n", heading.Text, heading.Topic)
		}
	})
}

// helpText returns the help for the command or the topic that words name.
func helpText(app *cli.App, words []string) (string, error) {
	if len(words) == 0 {
		page := cmdline.AppHelp(app)
		page.Sections = append(page.Sections, cmdline.Section{Text: "Topics: " + strings.Join(docs.Topics(), ", ")})
		return page.Text(), nil
	}
	topic, _, _ := strings.Cut(words[0], "#")
	page, isTopic := docs.Page(strings.TrimSuffix(topic, ".md"))
	command := cmdline.HelpSubject(app, words)
	switch {
	case command != nil && isTopic:
		return cmdline.CommandHelp(app, command).Text() + "\nThe manual has more: px help " + topic + ".md\n", nil
	case command != nil:
		return cmdline.CommandHelp(app, command).Text(), nil
	case isTopic:
		return page, nil
	}
	names := slices.Concat(docs.Topics(), commandNames(app))
	if near := cmdline.Nearest(words[0], names); near != "" {
		return "", cmdline.Usagef("unknown command or topic %q; did you mean px help %s?", words[0], near)
	}
	return "", cmdline.Usagef("unknown command or topic %q; px --help lists them", words[0])
}

// commandNames returns the names of the visible top-level commands.
func commandNames(app *cli.App) (names []string) {
	for _, command := range cmdline.Subcommands(app, "") {
		names = append(names, command.Name)
	}
	return names
}

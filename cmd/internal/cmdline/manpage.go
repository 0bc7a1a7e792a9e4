package cmdline

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"
)

// ManualPages returns the man pages of px and of each command, keyed by file name. They have the same content as the
// help. The library's own man pages would omit the descriptions.
func ManualPages(app *cli.App) map[string]string {
	pages := map[string]string{}
	var commands []string
	for _, c := range app.Commands {
		if c.Hidden {
			continue
		}
		commands = append(commands, fmt.Sprintf("px-%s(1)\t%s", c.Name, c.Usage))
		var flags []string
		for _, f := range c.VisibleFlags() {
			flags = append(flags, f.String())
		}
		pages["px-"+c.Name+".1"] = manualPage("px-"+c.Name, c.Usage, c.UsageText, c.Description, "OPTIONS", flags)
	}
	pages["px.1"] = manualPage("px", app.Usage, "px COMMAND [OPTIONS]", app.Description, "COMMANDS", commands)
	return pages
}

// manualPage formats one man page. Each item is a term and its description, separated by a tab.
func manualPage(name, usage, synopsis, description, heading string, items []string) string {
	var page strings.Builder
	fmt.Fprintf(&page, ".TH %s 1 \"\" \"Positivity Exchange\"\n.ad l\n.nh\n.SH NAME\n%s \\- %s\n.SH SYNOPSIS\n.nf\n%s\n.fi\n",
		strings.ToUpper(name), name, escapeMan(usage), escapeMan(synopsis))
	if description != "" {
		fmt.Fprintf(&page, ".SH DESCRIPTION\n%s\n", formatManTables(escapeMan(description)))
	}
	fmt.Fprintf(&page, ".SH %s\n", heading)
	for _, item := range items {
		term, text, _ := strings.Cut(item, "\t")
		fmt.Fprintf(&page, ".TP\n\\fB%s\\fP\n%s\n", escapeMan(term), escapeMan(text))
	}
	return page.String()
}

// formatManTables converts the tables in a description to tagged paragraphs, which man wraps to the terminal's width.
func formatManTables(description string) string {
	description = regexp.MustCompile(`(?m)^( .*)\n(\S)`).ReplaceAllString(description, "$1\n\n$2") // insert a blank line after each table
	description = regexp.MustCompile(`(?m)^ +(\S.*?) {2,}(\S)`).ReplaceAllString(description, ".TP\n$1\n$2")
	description = regexp.MustCompile(`(?m)^ {3,}`).ReplaceAllString(description, "") // unindent the continuation lines of table rows
	return strings.ReplaceAll(description, "\n\n", "\n.PP\n")
}

// escapeMan escapes the characters that man would interpret or replace with typographic ones.
func escapeMan(text string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`, "\n.", "\n\\&.").Replace(text)
}

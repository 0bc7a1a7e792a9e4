package cmdline

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"
)

// ManualPages returns the man pages of px and of each command, keyed by file name. They have the same content as the
// help. The library's own man pages would omit the descriptions.
func ManualPages(app *cli.App) map[string]string {
	pages := map[string]string{"px.1": AppHelp(app).man(app, "")}
	for _, c := range app.VisibleCommands() {
		pages[manName("px "+c.Name)+".1"] = CommandHelp(app, c).man(app, c.Name)
	}
	return pages
}

func manName(command string) string { return strings.ReplaceAll(command, " ", "-") }

// man formats the page of the named command for man.
func (p HelpPage) man(app *cli.App, command string) string {
	var out strings.Builder
	lines := func(lines []string) string { return ".nf\n" + escapeMan(strings.Join(lines, "\n")) + "\n.fi\n" }
	name := manName(p.Name)
	fmt.Fprintf(&out, ".TH %s 1 \"\" \"Positivity Exchange\"\n.ad l\n.nh\n.SH NAME\n%s \\- %s\n.SH SYNOPSIS\n%s.SH EXAMPLES\n%s",
		strings.ToUpper(name), name, escapeMan(p.Summary), lines(p.Usages), lines(p.Examples))
	for i, s := range p.Sections {
		switch {
		case s.Heading != "":
			fmt.Fprintf(&out, ".SH %s\n", strings.ToUpper(s.Heading))
		case i == 0 || p.Sections[i-1].Heading != "":
			out.WriteString(".SH DESCRIPTION\n")
		case s.Rows == nil:
			out.WriteString(".PP\n")
		}
		if s.Text != "" {
			out.WriteString(escapeMan(s.Text) + "\n")
		}
		if s.Literal != nil {
			out.WriteString(".RS\n" + lines(s.Literal) + ".RE\n")
		}
		for _, row := range s.Rows {
			if sub := strings.TrimSpace(command + " " + row.Term); s.Heading != "" && app.Command(sub) != nil {
				row.Term = manName("px "+sub) + "(1)"
			}
			fmt.Fprintf(&out, ".TP\n\\fB%s\\fP\n%s\n", escapeMan(row.Term), escapeMan(row.Text))
		}
	}
	return out.String()
}

// escapeMan escapes the characters that man would interpret or replace with typographic ones.
func escapeMan(text string) string {
	escape := strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`, "\n.", "\n\\&.")
	return escape.Replace("\n" + text)[1:]
}

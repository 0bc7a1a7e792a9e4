package cmdline

import (
	"strings"
	"text/template"

	"github.com/urfave/cli/v2"
)

// These are the templates of the shell completion scripts. They complete commands and, after a dash, flags;
// everywhere else they complete file names. Unlike the library's completion they never run px, which would send a
// message if the line contained "--".
const (
	bashCompletion = `_px() {
	local words=
	if [ "$COMP_CWORD" = 1 ]; then
		words='{{range .}}{{.Name}} {{end}}'
	elif [[ $2 == -* ]]; then
		case ${COMP_WORDS[1]} in
{{- range .}}
		{{.Name}}) words='{{range .Flags}}--{{.Name}} {{end}}' ;;
{{- end}}
		esac
	fi
	COMPREPLY=($(compgen -W "$words" -- "$2"))
}
complete -o default -F _px px
`
	zshCompletion = `#compdef px
local -a found
if ((CURRENT == 2)); then
	found=({{range .}}
		'{{.Name}}:{{quote .Usage}}'{{end}}
	)
elif [[ $PREFIX == -* ]]; then
	case $words[2] in
{{- range .}}
	{{.Name}}) found=({{range .Flags}}
		'--{{.Name}}:{{quote .Usage}}'{{end}}
	) ;;
{{- end}}
	esac
else
	_files
	return
fi
_describe px found
`
	fishCompletion = `{{range $command := .}}complete -c px -n __fish_use_subcommand -f -a {{.Name}} -d '{{quote .Usage}}'
{{range .Flags}}complete -c px -n '__fish_seen_subcommand_from {{$command.Name}}' -l {{.Name}}{{if .TakesValue}} -r{{end}} -d '{{quote .Usage}}'
{{end}}{{end}}`
)

// completionItem is a command or a flag in a completion template.
type completionItem struct {
	Name, Usage string
	TakesValue  bool
	Flags       []completionItem
}

// AddCompletions adds the completion scripts to files, under the file names that the shells expect.
func AddCompletions(files map[string]string, app *cli.App) error {
	var commands []completionItem
	for _, c := range app.Commands {
		if c.Hidden {
			continue
		}
		command := completionItem{Name: c.Name, Usage: c.Usage}
		for _, f := range c.VisibleFlags() {
			flag := f.(cli.DocGenerationFlag) // All of the library's flag types implement this.
			command.Flags = append(command.Flags, completionItem{
				Name: f.Names()[0], Usage: strings.ReplaceAll(flag.GetUsage(), "`", ""), TakesValue: flag.TakesValue(),
			})
		}
		commands = append(commands, command)
	}
	quote := template.FuncMap{"quote": func(text string) string { return strings.ReplaceAll(text, "'", `'\''`) }}
	for name, text := range map[string]string{"px.bash": bashCompletion, "_px": zshCompletion, "px.fish": fishCompletion} {
		parsed, err := template.New(name).Funcs(quote).Parse(text)
		if err != nil {
			return err
		}
		var script strings.Builder
		if err := parsed.Execute(&script, commands); err != nil {
			return err
		}
		files[name] = script.String()
	}
	return nil
}

package cmdline

import (
	"strings"
	"text/template"

	"github.com/urfave/cli/v2"
)

// These are the templates of the shell completion scripts. Each script finds the longest command among the words
// before the cursor. It completes that command's subcommands and, after a dash, its flags; everywhere else it completes
// file names. Unlike the library's completion the scripts never run px, which would send a message if the line
// contained "--".
const (
	bashCompletion = `_px() {
	local command=px word words=
	for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
		case "$command $word" in
		{{range $i, $c := slice . 1}}{{if $i}} | {{end}}'{{.Name}}'{{end}}) command="$command $word" ;;
		esac
	done
	if [[ $2 == -* ]]; then
		case $command in
{{- range .}}{{if .Flags}}
		'{{.Name}}') words='{{range .Flags}}--{{.Name}} {{end}}' ;;
{{- end}}{{end}}
		esac
	elif [[ "$command ${COMP_WORDS[COMP_CWORD-1]}" != 'px room room' ]]; then
		case $command in
{{- range .}}{{if .Words}}
		'{{.Name}}') words='{{range .Words}}{{.Name}} {{end}}' ;;
{{- end}}{{end}}
		esac
	fi
	COMPREPLY=($(compgen -W "$words" -- "$2"))
}
complete -o default -F _px px
`
	zshCompletion = `#compdef px
_px() {
	local command=px word
	local -a found
	for word in "${(@)words[2,CURRENT-1]}"; do
		case "$command $word" in
		{{range $i, $c := slice . 1}}{{if $i}} | {{end}}'{{.Name}}'{{end}}) command="$command $word" ;;
		esac
	done
	if [[ $PREFIX == -* ]]; then
		case $command in
{{- range .}}{{if .Flags}}
		'{{.Name}}') found=({{range .Flags}}
			'--{{.Name}}:{{quote .Usage}}'{{end}}
		) ;;
{{- end}}{{end}}
		esac
	elif [[ "$command $words[CURRENT-1]" != 'px room room' ]]; then
		case $command in
{{- range .}}{{if .Words}}
		'{{.Name}}') found=({{range .Words}}
			'{{.Name}}:{{quote .Usage}}'{{end}}
		) ;;
{{- end}}{{end}}
		esac
	fi
	if (($#found)); then _describe px found; else _files; fi
}
if [[ $funcstack[1] == _px ]]; then _px "$@"; else compdef _px px; fi
`
	fishCompletion = `function __px_is
	set -l found px
	for word in (commandline -opc)[2..-1]
		if contains -- "$found $word"{{range slice . 1}} '{{.Name}}'{{end}}
			set found "$found $word"
		end
	end
	test "$found" = "$argv"
end
{{range $command := .}}{{range .Words}}complete -c px -n '__px_is {{$command.Name}}' -f -a {{.Name}} -d '{{quote .Usage}}'
{{end}}{{range .Flags}}complete -c px -n '__px_is {{$command.Name}}' -l {{.Name}}{{if .TakesValue}} -r{{end}} -d '{{quote .Usage}}'
{{end}}{{end}}`
)

// CompletionFiles maps each supported shell to the file name under which it looks for its completion script.
var CompletionFiles = map[string]string{"bash": "px.bash", "zsh": "_px", "fish": "px.fish"}

// completionItem is a command, a word or a flag in a completion template.
type completionItem struct {
	Name, Usage  string
	TakesValue   bool
	Words, Flags []completionItem
}

// AddCompletions adds the completion scripts to files, under the names in CompletionFiles. arguments lists the fixed
// words that commands accept besides subcommands, by command name.
func AddCompletions(files map[string]string, app *cli.App, arguments map[string][]string) error {
	var commands []completionItem
	for _, c := range append([]*cli.Command{{}}, app.VisibleCommands()...) {
		command := completionItem{Name: strings.TrimSpace("px " + c.Name)}
		for _, sub := range Subcommands(app, c.Name) {
			_, word := splitName(sub.Name)
			command.Words = append(command.Words, completionItem{Name: word, Usage: sub.Usage})
		}
		for _, word := range arguments[c.Name] {
			command.Words = append(command.Words, completionItem{Name: word})
		}
		for _, f := range c.VisibleFlags() {
			flag := f.(cli.DocGenerationFlag) // All of the library's flag types implement this.
			command.Flags = append(command.Flags, completionItem{
				Name: f.Names()[0], Usage: strings.ReplaceAll(flag.GetUsage(), "`", ""), TakesValue: flag.TakesValue(),
			})
		}
		command.Flags = append(command.Flags, completionItem{Name: "help", Usage: "print help"})
		commands = append(commands, command)
	}
	quote := template.FuncMap{"quote": func(text string) string { return strings.ReplaceAll(text, "'", `'\''`) }}
	for shell, text := range map[string]string{"bash": bashCompletion, "zsh": zshCompletion, "fish": fishCompletion} {
		parsed, err := template.New(shell).Funcs(quote).Parse(text)
		if err != nil {
			return err
		}
		var script strings.Builder
		if err := parsed.Execute(&script, commands); err != nil {
			return err
		}
		files[CompletionFiles[shell]] = script.String()
	}
	return nil
}

// The first-run page of a new server; see first_run.go. It is loaded only for that server's first operator.
import {writeClipboard} from './clipboard.js'
import {send} from './connection.js'
import {$, closest} from './dom.js'

$('setup').addEventListener('submit', e => {
	e.preventDefault()
	if (!(e.target instanceof HTMLFormElement)) return
	const choices = new FormData(e.target)
	send({do: 'setup', text: `${choices.get('access')} ${choices.get('team')}`})
})

$('setup').addEventListener('click', async e => {
	const button = closest(e.target, '#setup-copy')
	if (button && await writeClipboard($('setup-link').textContent ?? '')) button.textContent = 'Copied'
})

/** show reveals the page, whose form works only after this module has loaded. */
export function show() {
	if (!$('setup').inert) return
	$('setup').inert = false
	$('setup').querySelector('input')?.focus()
}

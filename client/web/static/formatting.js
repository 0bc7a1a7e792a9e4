// The formatting buttons and keys, which write the markup of comms/textformat.
import {endsInBlock} from './code_blocks.js'
import {isCommand} from './commands.js'
import {$, closest, input, replaceInInput} from './dom.js'
import {isWaiting, resumeKeys} from './type_ahead.js'

const fence = '```'
/** @type {Record<string, string>} */
const delimiters = {bold: '**', italic: '_', strike: '~~', code: '`'}
/** @type {Record<string, string>} */
const prefixes = {quote: '> ', list: '- '}

/** isInCodeBlock reports whether the cursor follows a fence that is not closed yet. */
export const isInCodeBlock = () => endsInBlock(input.value.slice(0, input.selectionStart))

/**
 * replace changes a range of the input, and selects the new text without its margins.
 * @param {number} from
 * @param {number} to
 * @param {string} text
 */
function replace(from, to, text, before = 0, after = before) {
	input.focus()
	replaceInInput(from, to, text)
	input.setSelectionRange(from + before, from + text.length - after)
}

/** @param {string} delimiter is put around the selection, or removed there */
function toggleDelimiter(delimiter) {
	const {value, selectionStart, selectionEnd} = input
	const selected = value.slice(selectionStart, selectionEnd)
	const text = selected.trim() // Markup must touch its text, and a double click may select a space.
	const from = selectionStart + selected.indexOf(text)
	const to = from + text.length
	const size = delimiter.length
	const isAtEnd = value.startsWith(delimiter, to)
	if (isAtEnd && value.endsWith(delimiter, from)) replace(from - size, to + size, text)
	else if (isAtEnd && !text) input.setSelectionRange(to + size, to + size) // The user has typed the formatted text.
	else replace(from, to, text.split('\n').map(line => text && !line ? '' : delimiter + line + delimiter).join('\n'), size)
}

/** @param {string} style of the selection: a key of delimiters or prefixes, or "block" */
export function format(style) {
	if (style in delimiters) return toggleDelimiter(delimiters[style])
	const {value, selectionStart, selectionEnd} = input
	const from = value.slice(0, selectionStart).lastIndexOf('\n') + 1
	const to = (value + '\n').indexOf('\n', Math.max(selectionStart, selectionEnd - 1))
	const lines = value.slice(from, to).split('\n')
	if (style === 'block') {
		const size = fence.length + 1
		const isFenced = value.endsWith(fence + '\n', from) && value.startsWith('\n' + fence, to)
		if (isFenced && isInCodeBlock()) replace(from - size, to + size, lines.join('\n'))
		else replace(from, to, [fence, ...lines, fence].join('\n'), size)
		return
	}
	const prefix = prefixes[style]
	const hasPrefix = lines.every(line => line.startsWith(prefix))
	const text = lines.map(line => hasPrefix ? line.slice(prefix.length) : prefix + line).join('\n')
	replace(from, to, text, lines.length > 1 ? 0 : text.length, 0) // Several lines stay selected, for another style.
}

/** @param {InputEvent} e for a new line begins the next item of a list. After an empty item, it ends the list. */
function continueList(e) {
	const {value, selectionStart, selectionEnd} = input
	const from = value.slice(0, selectionStart).lastIndexOf('\n') + 1
	const [item, indent, sign, number] = /^( *)(?:([-*+])|(\d{1,9})\.) /.exec(value.slice(from, selectionStart)) ?? []
	if (e.inputType !== 'insertLineBreak' || !item || isInCodeBlock()) return
	e.preventDefault()
	const isEmpty = (value + '\n').startsWith(item + '\n', from)
	const next = `\n${indent}${sign ?? Number(number) + 1 + '.'} `
	if (isEmpty) replace(from, selectionEnd, '')
	else replace(selectionStart, selectionEnd, next, next.length, 0)
}

/** Some browsers offer the HTML even for Ctrl-Shift-V. */
let pastesPlain = false
/** How many pastes are being converted. */
let conversions = 0

export const isConverting = () => conversions > 0

/** @param {ClipboardEvent} e inserts the plain text, which is then replaced, so that Undo returns to it */
async function pasteMarkdown(e) {
	const html = e.clipboardData?.getData('text/html')
	const plain = e.clipboardData?.getData('text/plain').replace(/\r\n?/g, '\n')
	const before = input.value.slice(0, input.selectionStart)
	const after = input.value.slice(input.selectionEnd)
	if (!html || !plain || pastesPlain || isInCodeBlock() || isCommand(before + plain)) return
	conversions++
	await new Promise(pasted => setTimeout(pasted))
	let text = await import('./paste.js').then(module => module.markdownOf(html, plain)).catch(() => plain)
	const hasMovedOn = input.value !== before + plain + after || (document.activeElement !== input && !isWaiting())
	if (text !== plain && !hasMovedOn) {
		if (text.includes('\n')) text = (/.$/.test(before) ? '\n' : '') + text + '\n' // Blocks need lines of their own.
		replace(before.length, before.length + plain.length, text, text.length, 0)
	}
	conversions--
	resumeKeys()
}

input.addEventListener('paste', pasteMarkdown)
document.addEventListener('keydown', e => {
	pastesPlain = e.shiftKey && (e.ctrlKey || e.metaKey)
})
document.addEventListener('keyup', () => {
	pastesPlain = false
})
input.addEventListener('beforeinput', continueList)
$('add-format').addEventListener('click', () => {
	$('formats').hidden = !$('formats').hidden
	$('add-format').ariaExpanded = String(!$('formats').hidden)
	input.focus()
})
$('tools').addEventListener('click', e => {
	const more = $('more-tools')
	more.ariaExpanded = String(closest(e.target, 'button') === more && more.ariaExpanded === 'false')
})
$('more-tools').addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open
$('formats').addEventListener('click', e => {
	const style = closest(e.target, 'button')?.dataset.style
	if (style) format(style)
})
$('formats').addEventListener('pointerdown', e => e.preventDefault()) // keeps a phone's keyboard open

// Browsers run no default action for the keys that type_ahead.js replays. This module imitates those actions.
import {$, closest, dialog} from './dom.js'

/** @typedef {HTMLInputElement | HTMLTextAreaElement} TextField */

/** focused ignores an element that has just been hidden, which keeps the focus until the browser draws the page. */
export function focused() {
	const element = document.activeElement
	if (element instanceof HTMLElement && !element.getClientRects().length) element.blur()
	return document.activeElement
}

/**
 * @param {Element | null} element
 * @returns {element is TextField}
 */
export const isField = element => element instanceof HTMLInputElement || element instanceof HTMLTextAreaElement

/** @param {string} text */
export function paste(text) {
	if (!isField(focused())) $('input').focus()
	const target = focused()
	return isField(target) && edit(target, 'insertFromPaste', text)
}

/**
 * press passes a key to the page's handlers. The browser does nothing for such an event, so the common defaults follow.
 * @param {KeyboardEventInit} init
 */
export function press(init) {
	const event = new KeyboardEvent('keydown', {...init, bubbles: true, cancelable: true})
	if (!focused()?.dispatchEvent(event)) return true
	const {key} = event
	const target = focused()
	if (event.ctrlKey || event.metaKey || event.altKey) return false
	if (key === 'Escape') return !dialog.open || dialog.dispatchEvent(new Event('cancel'))
	if (key === 'Tab') return target?.id === 'input' // An early Tab never leaves the input.
	if (isField(target)) return pressInField(event, target)
	if (key === 'Enter' || key === ' ') closest(target, 'a, button')?.click()
	return true
}

/**
 * @param {KeyboardEvent} e
 * @param {TextField} target
 */
function pressInField({key, shiftKey}, target) {
	if ([...key].length === 1) return edit(target, 'insertText', key)
	if (key === 'Backspace') return edit(target, 'deleteContentBackward', '')
	if (key !== 'Enter') return !target.value || (!shiftKey && moveCursor(key, target))
	if (target instanceof HTMLTextAreaElement) return edit(target, 'insertLineBreak', '\n')
	target.form?.requestSubmit()
	return true
}

/**
 * moveCursor reports whether it knows the effect of a key. It ignores where long lines wrap.
 * @param {string} key
 * @param {TextField} target
 */
function moveCursor(key, target) {
	const at = target.selectionStart
	if (at === null) return false
	const before = target.value.slice(0, at)
	const after = target.value.slice(at)
	const to = {
		ArrowLeft: before.replace(/[^]$/u, '').length,
		ArrowRight: at + ([...after][0] ?? '').length,
		Home: before.lastIndexOf('\n') + 1,
		End: at + (after + '\n').indexOf('\n'),
	}[key]
	if (to === undefined) return false
	target.setSelectionRange(to, to)
	return true
}

/**
 * edit replaces a field's selection, with the events that typing would cause. execCommand would do nothing just after a
 * dialog has closed.
 * @param {TextField} target
 * @param {string} inputType
 * @param {string} text is empty for Backspace
 */
export function edit(target, inputType, text) {
	const {value, selectionStart: start, selectionEnd: end} = target
	if (start === null || end === null) return false // such as a field for a date
	if (!target.dispatchEvent(new InputEvent('beforeinput', {inputType, cancelable: true}))) return true
	const erased = !text && start === end ? [...value.slice(0, start)].at(-1) ?? '' : ''
	target.setRangeText(text, start - erased.length, end, 'end')
	target.dispatchEvent(new InputEvent('input', {inputType, bubbles: true}))
	return true
}

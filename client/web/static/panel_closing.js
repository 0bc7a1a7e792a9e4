// The ways in which the user closes the dialog, and what they must not discard.
import {confirmControl, confirmDiscard} from './confirm.js'
import {dialog, findAll} from './dom.js'
import {closePanel, query} from './panels.js'

/** The pointer was last pressed outside the dialog. A selection that ends there causes a click too. */
let wasPressedOutside = false

/** @param {string} selector of fields in the dialog */
function hasChanged(selector) {
	const fields = /** @type {HTMLInputElement[]} */ (findAll(dialog, selector))
	return fields.some(field => field.value !== field.defaultValue)
}

/** hasUnsavedInput reports whether closing the dialog would lose the user's work, or a code. A query that only filters is none. */
function hasUnsavedInput() {
	const namesNewRoom = dialog.dataset.name === 'create' && !!query.value
	return namesNewRoom || !!dialog.querySelector('[data-do=unpick], .code') || hasChanged('form :is(input, textarea)')
}

/** hasWriting reports whether the dialog has an edit of a scheduled message, or the answers of a poll. */
export const hasWriting = () => dialog.matches('[open]:not(.delivering)') && hasChanged('form textarea, .scheduled input')

/** @param {() => void} leave closes or replaces the dialog at the user's request */
export function leavePanel(leave = closePanel) {
	if (hasWriting()) confirmDiscard(leave)
	else leave()
}

/**
 * confirmLeaving is like confirmControl. It also asks if the control would close the room's settings before they are saved.
 * @param {HTMLElement} control
 * @param {() => void} action
 */
export function confirmLeaving(control, action) {
	const leaves = control.matches('[data-name=room] :is([data-run], [data-panel]):not([data-confirm])')
	if (leaves && hasChanged('[data-save] input')) confirmDiscard(action)
	else confirmControl(control, action)
}

dialog.addEventListener('pointerdown', ({target, clientX: x, clientY: y}) => {
	const {left, right, top, bottom} = dialog.getBoundingClientRect()
	wasPressedOutside = target === dialog && (x < left || x > right || y < top || y > bottom)
})
dialog.addEventListener('click', e => {
	if (e.target === dialog && wasPressedOutside && !hasUnsavedInput()) closePanel()
})
// A browser lets the page prevent every Esc, but only the first "cancel" after a click or a letter.
dialog.addEventListener('keydown', e => {
	if (e.key !== 'Escape' || e.isComposing || !hasWriting()) return
	e.preventDefault()
	leavePanel()
})
dialog.addEventListener('cancel', e => {
	e.preventDefault()
	leavePanel()
})

// The dialog that asks before an action which is hard to undo. Unlike the browser's own, it names the action, and keys
// that were meant for something else do not answer it.
import {$, closest, dialog, find, input, restoreCaret, touch} from './dom.js'

export const confirmation = find(document, '#confirm', HTMLDialogElement)

/**
 * @typedef {object} Confirmation
 * @property {string} question
 * @property {string} accept the label of the button that runs the action
 * @property {boolean} isDangerous
 * @property {boolean} [ignoresEnter] the user must choose that button
 */

/** @type {Confirmation & {action: () => void} | undefined} */
let asked

/**
 * confirmThen runs an action if the user agrees.
 * @param {Confirmation} what
 * @param {() => void} action
 */
export function confirmThen(what, action) {
	asked = {...what, action}
	$('confirm-question').textContent = what.question
	$('confirm-accept').textContent = what.accept
	confirmation.classList.toggle('dangerous', what.isDangerous)
	confirmation.showModal()
	confirmation.focus() // On a button, a typed space would answer.
}

/**
 * confirmControl runs the action of a button, a form or an option, after the question in its data-confirm if it has one.
 * The dialog repeats the label of the control's button, unless data-accept has another. With data-no-enter, Enter cancels.
 * @param {HTMLElement} control
 * @param {() => void} action
 */
export function confirmControl(control, action) {
	const {confirm: question, accept, noEnter} = control.dataset
	if (!question) return action()
	const button = control.closest('button') ?? control.querySelector('button')
	const label = (button?.querySelector('span') ?? button)?.firstChild?.textContent || button?.ariaLabel
	const isDangerous = !!button?.matches('.danger')
	confirmThen({question, accept: accept ?? label ?? 'Confirm', isDangerous, ignoresEnter: noEnter !== undefined}, action)
}

/** @param {() => void} action loses what the user has entered in a dialog */
export function confirmDiscard(action) {
	confirmThen({question: 'Discard your unsaved changes?', accept: 'Discard', isDangerous: true}, action)
}

/** @param {boolean} agrees */
function answer(agrees) {
	const action = asked?.action
	asked = undefined
	confirmation.close()
	restoreCaret()
	const isOnButton = !dialog.open && !!closest(document.activeElement, 'button')
	if (isOnButton && !touch.matches) input.focus() // The next space must not press that button again.
	if (agrees) action?.()
}

confirmation.addEventListener('click', e => {
	const button = closest(e.target, 'button')
	if (button) answer(button.id === 'confirm-accept')
})
confirmation.addEventListener('keydown', e => {
	e.stopPropagation() // The page's shortcuts act on what is behind the dialog.
	const isAnswer = e.key === 'Escape' || (e.key === 'Enter' && e.target === confirmation)
	if (e.repeat || isAnswer) e.preventDefault()
	if (isAnswer && !e.repeat) answer(e.key === 'Enter' && !asked?.ignoresEnter)
})
// The action would apply to the next room.
$('composer').addEventListener('leaving', () => confirmation.close())

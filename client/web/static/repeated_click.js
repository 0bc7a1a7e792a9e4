// The second click of a double click acts only on the control that has received the first. Any other is content that the
// first click has brought up or uncovered, and that the user has not aimed at. The browser counts the clicks.
import {closest} from './dom.js'

/** @type {{control: EventTarget | null, seq?: string} | undefined} */
let first

/** @param {MouseEvent} e */
function aimOf({target}) {
	const control = closest(target, 'label') ?? closest(target, 'a, button') ?? target
	return {control, seq: closest(target, '[data-seq]')?.dataset.seq} // The toolbar moves from message to message.
}

/** @param {EventTarget | null} control submits whatever its form holds by then, such as the draft that follows an edit */
const submits = control => control instanceof HTMLButtonElement && control.type === 'submit' && !!control.form

/** @param {MouseEvent} e */
function guard(e) {
	if (!e.isTrusted || e.detail === 0) return // Scripts and keys also click.
	const aim = aimOf(e)
	if (e.detail === 1) {
		first = aim
	} else if (aim.control !== first?.control || aim.seq !== first?.seq || submits(aim.control)) {
		e.preventDefault()
		e.stopImmediatePropagation()
	}
}

// A press moves the focus, and opens a list of options.
addEventListener('mousedown', guard, true)
addEventListener('click', guard, true)

// Files are attached by button, paste or drop, and wait in their room's composer, where they can be renamed or removed.
// Sending uploads them one at a time, and then hands them and their caption to the outbox, as one message.
// If that fails, they stay with the caption's entry, which is listed as not sent.
/** @import {Entry} from '../protocol.js' */
import {$, dialog, find, input, instantiate} from './dom.js'
import {filePlaces} from './drafts.js'
import {captions, entryOf} from './entries.js'
import {showConfirmation, showNotice} from './notices.js'
import {holdBack, post, release, settle, showOutbox} from './outbox.js'
import {scaledDown, withoutLocation} from './photo.js'
import {isPlaceholder, newID, placeOf, state} from './state.js'
import {keysOf, load, trySave} from './storage.js'
import {upload} from './upload.js'

/**
 * @typedef {object} Attachment
 * @property {string} id of its message, which a retry keeps
 * @property {Promise<Blob>} content
 * @property {HTMLElement} item
 * @property {AbortController} removal
 * @property {string} [caption] ID of the entry that it was sent with; see filePlaces until then
 * @property {Partial<Entry>} [uploaded] its entry, which waits for the other files of the caption
 */

const maxSize = () => state.page.fileLimit ?? 0
const picker = find(document, '#picker', HTMLInputElement)
/** @type {Attachment[]} of all rooms */
let attachments = []
let uploading = false

/** @param {Attachment} attachment */
const nameField = ({item}) => find(item, 'input', HTMLInputElement)

/** attachedIn returns the files of a draft. */
export const attachedIn = (place = placeOf()) => attachments.filter(a => filePlaces.get(a.id) === place)

/** @param {string} id of the entry whose files are returned */
export const attachedTo = id => attachments.filter(a => a.caption === id)

/** @param {Attachment} attachment whose caption is returned, if both are on their way */
const captionOf = ({caption = ''}) => captions.has(caption) ? entryOf(caption) : null

/** @param {string} id of an attachment. Tabs share a draft's text, so the storage tells them that it has a file. */
const keyOf = id => `file.${state.page.user}.${id}`

/** attachedElsewhere returns the storage keys of the files that other tabs have attached to the draft. */
export function attachedElsewhere() {
	const others = keysOf(keyOf('')).filter(key => !attachments.some(a => keyOf(a.id) === key))
	return others.filter(key => load(key).startsWith(placeOf() + ' '))
}

/** @param {string} key of a file in another tab. That tab may have crashed, so the user can remove it here. */
function itemElsewhere(key) {
	const item = instantiate('attachment')
	const value = load(key).slice(placeOf().length + 1) + ' (in another tab)'
	Object.assign(find(item, 'input', HTMLInputElement), {value, disabled: true})
	find(item, 'canvas', HTMLElement).remove()
	find(item, 'button', HTMLElement).addEventListener('click', () => {
		trySave(key, '')
		showAttachments()
		input.focus()
	})
	return item
}

export function showAttachments() {
	for (const a of attachments) trySave(keyOf(a.id), filePlaces.has(a.id) ? `${filePlaces.get(a.id)} ${nameField(a).value}` : '')
	const shown = [...attachments.filter(a => captionOf(a)?.room === state.room), ...attachedIn()]
	for (const attachment of shown) {
		nameField(attachment).disabled = !!attachment.caption
		find(attachment.item, 'progress', HTMLElement).hidden = !attachment.caption
	}
	$('attachments').replaceChildren(...shown.map(a => a.item), ...attachedElsewhere().map(itemElsewhere))
}

/** @param {File} file */
const tooLarge = file => `${file.name} is larger than the limit of ${maxSize() >> 20} MB`

/**
 * @param {Iterable<File>} files
 * @param {(name: string) => string} rename
 */
function attachAll(files, rename = name => name) {
	if (!state.page.user) return
	showNotice('') // The previous files may have been rejected.
	const rejected = []
	for (const file of files) {
		const isPhoto = /^image\/(jpeg|png|webp|hei[cf]|avif)$/.test(file.type)
		if (file.size > maxSize() && isPhoto) attach(file, rename(file.name).replace(/(\.\w+)?$/, '.jpg'))
		else if (file.size > maxSize()) rejected.push(tooLarge(file))
		else if (!file.size) rejected.push(`${file.name} is empty`)
		else attach(file, rename(file.name))
	}
	if (rejected.length) showNotice(`Not attached: ${rejected.join(', and ')}.`)
}

/**
 * @param {File} file
 * @param {string} name
 */
function attach(file, name) {
	const item = instantiate('attachment')
	const isLarge = file.size > maxSize()
	const content = isLarge ? scaledDown(file, maxSize()) : withoutLocation(file)
	if (isLarge) showConfirmation(`${tooLarge(file)}, so a smaller copy is attached.`)
	const attachment = {id: newID(), content, item, removal: new AbortController()}
	attachments.push(attachment)
	filePlaces.set(attachment.id, placeOf())
	attachment.content.catch(() => {
		remove(attachment)
		showNotice(`Not attached: ${isLarge ? tooLarge(file) : name + ' is a folder, or cannot be read'}.`)
	})
	nameField(attachment).value = name
	nameField(attachment).addEventListener('keydown', e => {
		if (e.key !== 'Enter' || e.isComposing) return
		e.preventDefault() // Enter ends the renaming, and does not send yet.
		input.focus()
	})
	find(item, 'button', HTMLElement).addEventListener('click', () => {
		remove(attachment)
		input.focus()
	})
	drawPreview(find(item, 'canvas', HTMLCanvasElement), file)
	showAttachments()
	input.focus()
}

/**
 * @param {HTMLCanvasElement} canvas
 * @param {File} file
 */
async function drawPreview(canvas, file) {
	try {
		const picture = await createImageBitmap(file)
		const side = Math.min(picture.width, picture.height)
		const [x, y] = [(picture.width - side) / 2, (picture.height - side) / 2]
		canvas.getContext('2d')?.drawImage(picture, x, y, side, side, 0, 0, canvas.width, canvas.height)
	} catch {
		canvas.remove() // not a picture
	}
}

/** @param {Attachment} attachment is removed from the composer */
function remove(attachment) {
	attachment.removal.abort()
	attachment.item.remove()
	attachments = attachments.filter(a => a !== attachment)
	filePlaces.delete(attachment.id)
	trySave(keyOf(attachment.id), '')
	postIfComplete(captionOf(attachment))
}

/** @param {Entry | null} caption is posted after its files once none is uploading, and fails if it has none left */
function postIfComplete(caption) {
	if (!caption) return
	const files = attachedTo(caption.id)
	if (files.some(a => !a.uploaded)) return
	try {
		release(caption, files.flatMap(a => a.uploaded ?? []))
		discardAttachments(files)
	} catch {
		fail(caption, 'the browser has no space to keep the message.')
	}
}

/**
 * @param {Entry} caption is listed as not sent, with all its files
 * @param {string} reason
 */
function fail(caption, reason) {
	settle(caption.id, 'Not sent: ' + reason)
	if (caption.room !== state.room) showNotice(`Not sent to ${caption.label}: ${caption.files}: ${reason}`)
	showAttachments()
	showOutbox()
}

/** discardAttachments removes files, by default those of all rooms, and cancels their uploads. */
export function discardAttachments(files = attachments) {
	for (const attachment of files) remove(attachment)
}

/**
 * postWithFiles is like post, for an entry that may have files. Its text, which may be empty, follows them.
 * @param {Entry} entry
 * @param {Attachment[]} files
 */
export function postWithFiles(entry, files) {
	const caption = {...entry, files: files.map(a => nameField(a).value).join(', ')}
	if (entry.failure || !files.length) post(caption)
	else holdBack(caption)
	for (const attachment of files) {
		filePlaces.delete(attachment.id)
		Object.assign(attachment, {caption: entry.id, uploaded: undefined})
	}
	showAttachments()
	uploadAll()
}

/** @param {string} id of a failed entry, whose files join the draft in the composer */
export function recallAttachments(id) {
	for (const attachment of attachedTo(id)) {
		Object.assign(attachment, {id: newID(), caption: undefined})
		filePlaces.set(attachment.id, placeOf())
	}
	showAttachments()
}

/** uploadAll uploads the files that were sent, once their rooms are known. */
export async function uploadAll() {
	const attachment = attachments.find(a => !a.uploaded && captionOf(a) && !isPlaceholder(captionOf(a)?.room ?? ''))
	const caption = attachment && captionOf(attachment)
	if (uploading || !caption) return
	uploading = true
	const {id, item, removal: {signal}} = attachment
	const name = nameField(attachment).value.trim()
	try {
		const url = `files/${encodeURIComponent(caption.room)}?${new URLSearchParams({user: caption.user, id, name})}`
		const {text, file} = await upload(url, await attachment.content, find(item, 'progress', HTMLProgressElement), signal)
		if (id === attachment.id) attachment.uploaded = {id, text, file} // Otherwise it was recalled meanwhile.
		postIfComplete(captionOf(attachment))
	} catch (error) {
		if (!signal.aborted) fail(caption, error instanceof Error ? error.message : String(error))
	}
	uploading = false
	uploadAll()
}

$('attach').addEventListener('click', () => picker.click())
picker.addEventListener('change', () => {
	attachAll(picker.files ?? [])
	picker.value = ''
})

document.addEventListener('paste', e => {
	const {files = [], types = []} = e.clipboardData ?? {}
	// Text copied from an office program comes with a picture of itself.
	if (!files.length || dialog.open || types.includes('text/html') && types.includes('text/plain')) return
	e.preventDefault()
	const time = new Date().toLocaleString('sv').replace(/\D/g, '-')
	// Browsers call every screenshot image.png.
	attachAll(files, name => name.replace(/^image(?=\.\w+$)/, 'screenshot-' + time))
})

/**
 * @param {DragEvent} e
 * @param {boolean} isOver whether files are being dragged over the page
 */
function handleDrag(e, isOver) {
	if (!e.dataTransfer?.types.includes('Files')) return
	e.preventDefault()
	$('composer').classList.toggle('dropping', isOver)
}

document.addEventListener('dragover', e => handleDrag(e, true))
document.addEventListener('dragleave', e => handleDrag(e, false))
document.addEventListener('drop', e => {
	handleDrag(e, false)
	attachAll(e.dataTransfer?.files ?? [])
})
addEventListener('storage', ({key, newValue}) => {
	if (!key?.includes(keyOf(''))) return
	if (!newValue) discardAttachments(attachments.filter(a => key.endsWith(keyOf(a.id)) && !a.caption))
	showAttachments()
})
addEventListener('pagehide', () => {
	for (const {id} of attachments) trySave(keyOf(id), '')
})
addEventListener('beforeunload', e => {
	// After a sign-out, nothing may keep the page open for the browser's next user.
	if (attachments.length && load('name') === state.page.user) e.preventDefault()
})

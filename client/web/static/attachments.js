// Files are attached by button, paste or drop, and wait in their room's composer, where they can be renamed or removed.
// Sending uploads them one at a time, and then hands them and their caption to the outbox, as one message.
/** @import {Entry, OpenedPlace, Reply, RoomLink} from '../protocol.js' */
import {$, dialog, find, input, instantiate} from './dom.js'
import {showConfirmation, showNotice} from './notices.js'
import {newEntry, nextTime, post, release} from './outbox.js'
import {scaledDown, withoutLocation} from './photo.js'
import {isPlaceholder, newID, state} from './state.js'
import {load} from './storage.js'
import {upload} from './upload.js'

/**
 * @typedef {object} Attachment
 * @property {string} id of its message, which a retry keeps
 * @property {RoomLink} to
 * @property {Reply | null} thread
 * @property {Promise<Blob>} content
 * @property {HTMLElement} item
 * @property {AbortController} removal
 * @property {Reply} [reply]
 * @property {boolean} [also] the room displays it, although it is in a thread
 * @property {string} [caption] ID of the text that it was sent with; set while it is on its way
 * @property {Entry} [uploaded] its entry, which waits for the other files of the caption
 */

const maxSize = () => state.page.fileLimit ?? 0
const picker = find(document, '#picker', HTMLInputElement)
/** @type {Attachment[]} of all rooms */
let attachments = []
let uploading = false

/** @param {Attachment} attachment */
const nameField = ({item}) => find(item, 'input', HTMLInputElement)

/** here returns the files of the room or thread that has the composer. */
const here = () => attachments.filter(a => a.to.room === state.room && a.thread?.seq === (state.inThread ? state.thread?.seq : undefined))

const unsent = () => here().filter(a => !a.caption)

export const hasAttachments = () => unsent().length > 0

export function showAttachments() {
	$('attachments').replaceChildren(...here().map(a => a.item))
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
	const item = $('attachments').appendChild(instantiate('attachment'))
	const to = {room: state.room, label: state.label}
	const thread = state.inThread ? state.thread : null
	const isLarge = file.size > maxSize()
	const content = isLarge ? scaledDown(file, maxSize()) : withoutLocation(file)
	if (isLarge) showConfirmation(`${tooLarge(file)}, so a smaller copy is attached.`)
	const attachment = {id: newID(), to, thread, content, item, removal: new AbortController()}
	attachments.push(attachment)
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
	postIfComplete(attachment.caption)
}

/** @param {string | undefined} caption is posted after its files once none is uploading, and fails if it has none left */
function postIfComplete(caption) {
	const files = attachments.filter(a => a.caption === caption)
	if (!caption || files.some(a => !a.uploaded)) return
	let after
	for (const file of files) {
		file.caption = undefined
		try {
			if (file.uploaded) post({...file.uploaded, at: nextTime(), after})
			after = file.id
			remove(file)
		} catch {
			setSending(file, undefined, 'the browser has no space to keep the message.')
		}
	}
	release(caption, after)
}

/** @param {string} placeholder whose files are removed, because its room did not open */
export function dropAttachments(placeholder) {
	const dropped = attachments.filter(a => a.to.room === placeholder)
	for (const attachment of dropped) remove(attachment)
	const names = dropped.map(a => nameField(a).value).join(', ')
	if (names) setTimeout(showNotice, 0, `Not sent, because the room did not open: ${names}`) // after the change of room
}

/** discardAttachments removes the files of all rooms, and cancels their uploads. */
export function discardAttachments() {
	for (const attachment of attachments) remove(attachment)
}

/**
 * setSending shows a file as on its way, or returns it to the user.
 * @param {Attachment} attachment
 * @param {string | undefined} caption
 * @param {string} failure
 */
function setSending(attachment, caption, failure = '') {
	const previous = attachment.caption
	attachment.caption = caption
	attachment.uploaded = undefined
	postIfComplete(previous)
	nameField(attachment).disabled = !!caption
	find(attachment.item, 'progress', HTMLElement).hidden = !caption
	find(attachment.item, '.error', HTMLElement).textContent = failure && 'Not sent: ' + failure
}

/**
 * sendAttachments sends the files of the chosen room.
 * @param {Entry} caption is the text that follows them, which the outbox need not have. The files share its reply.
 */
export function sendAttachments({id, reply, also}) {
	for (const attachment of unsent()) {
		attachment.reply = reply ?? attachment.reply
		attachment.also = also
		setSending(attachment, id)
	}
	uploadAll()
}

/**
 * moveAttachments gives the files of a placeholder their room.
 * @param {string} placeholder
 * @param {OpenedPlace | null} to is null if the room did not open
 */
export function moveAttachments(placeholder, to) {
	for (const attachment of attachments.filter(a => a.to.room === placeholder)) {
		if (to) Object.assign(attachment, {to: {room: to.room, label: to.label}, thread: to.thread ?? null})
		else if (attachment.caption) setSending(attachment, undefined, 'the room for this file did not open.')
	}
	showAttachments()
	uploadAll()
}

async function uploadAll() {
	const attachment = attachments.find(a => a.caption && !a.uploaded && !isPlaceholder(a.to.room))
	if (uploading || !attachment) return
	uploading = true
	const {id, to, item, reply, thread, also, removal: {signal}} = attachment
	const target = thread && thread.seq !== reply?.seq ? thread : reply // Only the caption's reply has the message's time.
	const entry = {...newEntry(to, ''), id, reply: target, thread: !!thread, also}
	const name = nameField(attachment).value.trim()
	try {
		const url = `files/${encodeURIComponent(to.room)}?${new URLSearchParams({user: entry.user, id, name})}`
		const {text, file} = await upload(url, await attachment.content, find(item, 'progress', HTMLProgressElement), signal)
		attachment.uploaded = {...entry, text, file}
		postIfComplete(attachment.caption)
	} catch (error) {
		if (!signal.aborted) {
			const failure = error instanceof Error ? error.message : String(error)
			setSending(attachment, undefined, failure)
			if (to.room !== state.room) showNotice(`The file ${name} was not sent to ${to.label}: ${failure}`)
		}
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
addEventListener('beforeunload', e => {
	// After a sign-out, nothing may keep the page open for the browser's next user.
	if (attachments.length && load('name') === state.page.user) e.preventDefault()
})

// Files are attached by button, paste or drop, and wait in the composer, where they can be renamed or removed. Sending
// uploads them one at a time, and then hands each message to the outbox; see files.go.
import {page, lastSeq, newID, post, showNotice} from './px.js'

const $ = id => document.getElementById(id)
const maxSize = 10 << 20
const list = $('attachments')
const attached = new Map() // by list item: {file, id, request}
let uploads = Promise.resolve()

function attach(file, name = file.name) {
	if (!page.user) return
	if (!file.size || file.size > maxSize) return showNotice(`${name} ${file.size ? 'is larger than the limit of 10 MB' : 'is empty'}.`)
	const item = list.appendChild($('attachment').content.firstElementChild.cloneNode(true))
	attached.set(item, {file, id: newID()})
	const field = item.querySelector('input')
	field.value = name
	field.onkeydown = e => { // Typing must stay in this field, and Enter must not send yet.
		e.stopPropagation()
		if (e.key === 'Enter' && !e.isComposing) e.preventDefault(), $('input').focus()
	}
	item.querySelector('button').onclick = () => { remove(item); $('input').focus() }
	drawPreview(item.querySelector('canvas'), file)
	$('input').focus()
}

function remove(item) {
	attached.get(item)?.request?.abort()
	attached.delete(item)
	item.remove()
}

async function drawPreview(canvas, file) {
	try {
		const picture = await createImageBitmap(file), side = Math.min(picture.width, picture.height)
		canvas.getContext('2d').drawImage(picture, (picture.width - side) / 2, (picture.height - side) / 2, side, side, 0, 0, canvas.width, canvas.height)
	} catch {
		canvas.remove() // not a picture
	}
}

// upload uploads one file and posts its message. After a failure the file stays attached, and a retry keeps its ID.
async function upload(item, {user, room, seen}) {
	const entry = attached.get(item), field = item.querySelector('input'), progress = item.querySelector('progress')
	if (!entry) return // removed while it was waiting
	const request = entry.request = new XMLHttpRequest() // unlike fetch, it reports the progress of an upload
	request.open('POST', `files/${encodeURIComponent(room)}?${new URLSearchParams({user, id: entry.id, name: field.value.trim()})}`)
	request.upload.onprogress = e => progress.value = e.loaded / e.total
	await new Promise(resolve => { request.onloadend = resolve; request.send(entry.file) })
	let failure = request.status === 413 ? 'the server or its proxy rejects files of this size' : 'the connection failed'
	if (request.getResponseHeader('Content-Type')?.startsWith('text/plain')) failure = request.responseText
	if (request.status === 200) try {
		post({do: 'send', id: entry.id, at: Date.now(), user, room, seen, ...JSON.parse(request.responseText)})
		return remove(item)
	} catch {
		failure = 'the browser has no space to keep the message'
	}
	item.querySelector('.error').textContent = 'Not sent: ' + failure
	field.disabled = false
	progress.hidden = true
}

$('composer').addEventListener('sending', () => {
	const target = {user: page.user, room: page.room, seen: lastSeq}
	for (const item of attached.keys()) {
		const field = item.querySelector('input')
		if (field.disabled) continue // already on its way
		field.disabled = true
		item.querySelector('.error').textContent = ''
		Object.assign(item.querySelector('progress'), {hidden: false, value: 0})
		uploads = uploads.then(() => upload(item, target))
	}
})

// Files that have not been sent belong to the room in which they were attached.
$('composer').addEventListener('room', () => {
	for (const item of attached.keys()) if (!item.querySelector('input').disabled) remove(item)
})

$('attach').onclick = () => $('picker').click()
$('picker').onchange = e => {
	for (const file of e.target.files) attach(file)
	e.target.value = ''
}

document.addEventListener('paste', e => {
	const {files, types} = e.clipboardData
	// Text copied from an office program comes with a picture of itself.
	if (!files.length || $('panel').open || types.includes('text/html') && types.includes('text/plain')) return
	e.preventDefault()
	const time = new Date().toLocaleString('sv').replace(/\D/g, '-')
	for (const file of files) attach(file, file.name.replace(/^image(?=\.\w+$)/, 'screenshot-' + time)) // browsers call them all image.png
})

const carriesFiles = e => e.dataTransfer.types.includes('Files')
document.ondragover = e => { if (carriesFiles(e)) e.preventDefault(), $('composer').classList.add('dropping') }
document.ondragleave = () => $('composer').classList.remove('dropping')
document.ondrop = e => {
	if (!carriesFiles(e)) return
	e.preventDefault()
	document.ondragleave()
	for (const file of e.dataTransfer.files) attach(file)
}

addEventListener('beforeunload', e => attached.size && e.preventDefault())
// A file with the name of a picture may be something else. Its link remains.
$('rows').addEventListener('error', e => e.target.closest('.picture')?.remove(), true)

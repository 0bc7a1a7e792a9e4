// Preparing a photo for its upload: scaling it down, or removing where it was taken.
//
// The metadata is overwritten in place, so the pixels, the orientation and the colour profile stay as they are, and no
// offset in the file changes. Exif and XMP are found by their signatures, which works for JPEG, WebP, HEIC, AVIF, JPEG XL
// and TIFF, and for the further pictures that phones embed in a photo. client/filetransfer/location.go has the same rules.
import {entrySize, number, outsidePixels, textOf, Tiff} from './pixels.js'

const pictureSignature = /^(\xff\xd8\xff|\x89PNG|RIFF....WEBP|....ftyp|....JXL |II\*\0|MM\0\*)/s
const gpsPointerTag = 0x8825

/** @param {Blob} blob */
const bytesOf = async blob => new Uint8Array(await blob.arrayBuffer())

/**
 * withoutLocation returns a file's content, without location data if it is a picture or a video. It rejects if the file
 * cannot be read. Except for a video's frames, the result is a copy, so a later change of the file does not break its upload.
 * @param {Blob} file
 */
export async function withoutLocation(file) {
	const head = textOf(await bytesOf(file.slice(0, 12)))
	const video = head.endsWith('ftyp', 8) && await cleanVideo(file)
	if (video) return video
	const bytes = await bytesOf(file)
	if (head.startsWith('\x89PNG')) return new Blob(cleanPNG(bytes))
	if (pictureSignature.test(head)) clearMetadata(bytes, outsidePixels(bytes))
	if (/^(II\*\0|MM\0\*)/.test(head)) clearIPTC(new Tiff(bytes))
	return new Blob([bytes])
}

/**
 * cleanVideo cleans the top-level boxes of an MP4 or QuickTime file. It does not read the frames, which would take seconds.
 * It returns null for a damaged file, and for a HEIC or AVIF picture, which keeps its metadata among the pixels.
 * @param {Blob} file
 */
async function cleanVideo(file) {
	const parts = []
	let hasMovie = false
	for (let at = 0; at < file.size;) {
		const header = new Uint8Array(16)
		header.set(await bytesOf(file.slice(at, at + header.length)))
		const view = new DataView(header.buffer)
		const type = textOf(header.subarray(4, 8))
		let size = view.getUint32(0) || file.size - at
		if (size === 1) size = Number(view.getBigUint64(8))
		if (size < 8 || !/^[\w ]+$/.test(type)) return null
		const box = file.slice(at, at + size)
		const bytes = type === 'mdat' ? null : await bytesOf(box)
		if (bytes && type === 'meta' && textOf(bytes.subarray(0, 64)).includes('pict')) return null
		hasMovie ||= type === 'moov'
		if (bytes) clearMetadata(bytes)
		parts.push(bytes ?? box)
		at += size
	}
	return hasMovie ? new Blob(parts) : null
}

/**
 * clearMetadata removes the location from some parts of a file.
 * @param {Uint8Array} file
 */
function clearMetadata(file, parts = [{start: 0, end: file.length}]) {
	for (const {start, end} of parts) {
		const bytes = file.subarray(start, end)
		const text = textOf(bytes)
		// Exif begins with a TIFF header, in either byte order. Its directories may follow the pixels.
		for (const {index} of text.matchAll(/II\*\0|MM\0\*/g)) clearGPS(new Tiff(file.subarray(start + index)))
		clearText(bytes, text)
		clearSegmentsAndBoxes(bytes, text)
	}
}

/**
 * clearSegmentsAndBoxes also removes a C2PA manifest ("Content Credentials"), which can repeat the location in any encoding.
 * @param {Uint8Array} bytes
 * @param {string} text of the bytes, which still has the signatures that have been cleared since
 */
function clearSegmentsAndBoxes(bytes, text) {
	// A JPEG segment begins with a marker, and a length that includes itself. IPTC has the names of places. Each segment
	// of a manifest repeats the header of its box.
	for (const {index} of text.matchAll(/\xff\xed..Photoshop 3\.0\0|\xff\xeb..JP.{10}jumb/gs)) {
		if (bytes[index]) bytes.fill(0, index + 4, index + 2 + number(bytes, index + 2, 2))
	}
	// A box begins with its size and its type, and becomes padding. MP4 has coordinates as numbers in the box "loci".
	// eslint-disable-next-line no-control-regex -- The UUID of C2PA is binary.
	const boxes = /uuid\xd8\xfe\xc3\xd6\x1b\x0e\x48\x3c\x92\x97\x58\x28\x87\x7e\xc4\x81|jumb....jumdc2pa|loci(?<=\0\0..loci)\0{4}/gs
	for (const {index} of text.matchAll(boxes)) {
		if (!bytes[index]) continue
		bytes.subarray(index, Math.max(index, index - 4 + number(bytes, index - 4, 4))).fill(0)
		bytes.set(new TextEncoder().encode('free'), index)
		if (index >= 12 && text.startsWith('C2PA', index - 12)) bytes.set(new TextEncoder().encode('JUNK'), index - 12) // in WebP
	}
}

/**
 * @param {Uint8Array} bytes
 * @param {string} text of the bytes
 */
function clearText(bytes, text) {
	// XMP has each property as an attribute or as an element, under any prefix.
	const name = '[\\w-]{1,40}:(?:GPS\\w*|Gps\\w*|Latitude|Longitude|Longtitude|Location\\w*|Sublocation|City|State|Country\\w*)'
	const property = new RegExp(`\\s${name}\\s*=\\s*(?:"[^"]{0,500}"|'[^']{0,500}')|<(${name})[\\s>][^]{0,5000}?</\\1>`, 'g')
	for (const {index, 0: match} of text.matchAll(property)) bytes.fill(0x20, index, index + match.length)
	// Sony's cameras have items of XML, such as <Item name="Latitude" value="47:07:24.240"/>.
	for (const {index, 0: match} of text.matchAll(/<Item name="(?:GPS)?(?:Latitude|Longitude|Altitude)"[^<>]{0,200}\/>/g)) {
		bytes.fill(0x20, index, index + match.length)
	}
	// Videos, including the one in a motion photo, have coordinates such as +48.8577+002.2950/. Drones omit the
	// leading zeros and the slash.
	for (const {index, 0: match} of text.matchAll(/[+-]\d{1,6}\.\d{2,20}[+-]\d{1,7}\.\d{2,20}(?:[+-][\d.]{1,20})?/g)) {
		bytes.set(new TextEncoder().encode(match.replace(/\d/g, '0')), index)
	}
}

/**
 * clearGPS empties the GPS directory of a TIFF structure. It changes nothing in other data that begins like one.
 * @param {Tiff} tiff
 */
function clearGPS(tiff) {
	const pointer = tiff.find(tiff.number(4), gpsPointerTag)
	const directory = tiff.number(pointer + 8)
	const count = tiff.number(directory, 2)
	if (!pointer || tiff.number(pointer + 4) !== 1 || directory < 8 || !count || count > 64) return
	const end = directory + 2 + count * entrySize
	for (let entry = directory + 2; entry < end; entry += entrySize) {
		const size = tiff.typeSize(entry) * tiff.number(entry + 4)
		const at = tiff.number(entry + 8)
		if (size > 4 && size < 4096) tiff.bytes.fill(0, at, at + size) // Smaller values are in the entry.
	}
	tiff.bytes.fill(0, directory, end)
}

/** @param {Tiff} tiff is a file, whose entries with IPTC's names of places are emptied */
function clearIPTC(tiff) {
	const [iptcTag, photoshopTag] = [33723, 34377]
	for (const tag of [iptcTag, photoshopTag]) {
		const entry = tiff.find(tiff.number(4), tag)
		const size = tiff.typeSize(entry) * tiff.number(entry + 4)
		const at = tiff.number(entry + 8)
		if (entry && size > 4) tiff.bytes.fill(0, at, at + size)
	}
}

/**
 * cleanPNG returns the parts of a PNG file. Its chunks have checksums, and may hold metadata in compressed form.
 * @param {Uint8Array<ArrayBuffer>} bytes
 */
function cleanPNG(bytes) {
	const view = new DataView(bytes.buffer)
	const parts = [bytes.subarray(0, 8)]
	let at = 8
	while (at + 12 <= bytes.length) {
		const end = at + 12 + view.getUint32(at)
		const start = textOf(bytes.subarray(at + 4, at + 32))
		if (start.startsWith('eXIf') && end <= bytes.length) {
			clearMetadata(bytes.subarray(at + 8, end - 4))
			view.setUint32(end - 4, crc32(bytes.subarray(at + 4, end - 4)))
		}
		if (!/^(caBX|(tEXt|zTXt|iTXt)(XML:com\.adobe\.xmp|Raw profile|exif:GPS))/.test(start)) parts.push(bytes.subarray(at, end))
		at = end
	}
	return [...parts, bytes.subarray(at)]
}

/** @param {Uint8Array} bytes */
function crc32(bytes) {
	let crc = ~0
	for (const byte of bytes) {
		crc ^= byte
		for (let bit = 0; bit < 8; bit++) crc = crc >>> 1 ^ (crc & 1 ? 0xedb88320 : 0)
	}
	return ~crc >>> 0
}

/**
 * scaledDown returns an upright JPEG of at most maxSize bytes, without metadata. It rejects if the browser cannot
 * decode the picture.
 * @param {Blob} file
 * @param {number} maxSize
 * @returns {Promise<Blob>}
 */
export async function scaledDown(file, maxSize) {
	const picture = await createImageBitmap(file)
	// The canvas of an iPhone has at most 4096 × 4096 pixels.
	for (let scale = Math.min(1, 4096 / Math.max(picture.width, picture.height)); ; scale *= 0.7) {
		const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale))
		const context = canvas.getContext('2d')
		if (!context) throw new Error('the browser has no canvas')
		context.fillStyle = '#fff'
		context.fillRect(0, 0, canvas.width, canvas.height)
		context.drawImage(picture, 0, 0, canvas.width, canvas.height)
		const scaled = await canvas.convertToBlob({type: 'image/jpeg', quality: 0.85})
		if (scaled.size <= maxSize) return scaled
	}
}

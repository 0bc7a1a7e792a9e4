// Preparing a photo for its upload: scaling it down, or removing where it was taken.
//
// The metadata is overwritten in place, so the pixels, the orientation and the colour profile stay as they are, and no
// offset in the file changes. Exif and XMP are found by their signatures, which works for JPEG, WebP, HEIC, AVIF, JPEG XL
// and TIFF, and for the further pictures that phones embed in a photo. client/filetransfer/location.go has the same rules.

const pictureSignature = /^(\xff\xd8\xff|\x89PNG|RIFF....WEBP|....ftyp|....JXL |II\*\0|MM\0\*)/s
/** The size of each TIFF field type, in bytes. */
const typeSizes = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4]
const gpsPointerTag = 0x8825
const entrySize = 12

/**
 * textOf returns one character per byte, for searching.
 * @param {Uint8Array} bytes
 */
function textOf(bytes) {
	let text = ''
	for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192))
	return text
}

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
	if (pictureSignature.test(head)) clearMetadata(bytes)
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

/** @param {Uint8Array} bytes */
function clearMetadata(bytes) {
	const text = textOf(bytes)
	// Exif begins with a TIFF header, in either byte order.
	for (const {index} of text.matchAll(/II\*\0|MM\0\*/g)) clearGPS(bytes.subarray(index))
	// XMP has each property as an attribute or as an element, under any prefix.
	const name = '[\\w-]{1,40}:(?:GPS\\w*|Gps\\w*|Latitude|Longitude|Longtitude|Location\\w*|Sublocation|City|State|Country\\w*)'
	const property = new RegExp(`\\s${name}\\s*=\\s*(?:"[^"]{0,500}"|'[^']{0,500}')|<(${name})[\\s>][^]{0,5000}?</\\1>`, 'g')
	for (const {index, 0: match} of text.matchAll(property)) bytes.fill(0x20, index, index + match.length)
	// Sony's cameras have items of XML, such as <Item name="Latitude" value="47:07:24.240"/>.
	for (const {index, 0: match} of text.matchAll(/<Item name="(?:GPS)?(?:Latitude|Longitude|Altitude)"[^<>]{0,200}\/>/g)) {
		bytes.fill(0x20, index, index + match.length)
	}
	// IPTC has the names of places. Its JPEG segment begins with a length that includes itself.
	for (const {index, 0: match} of text.matchAll(/\xff\xed..Photoshop 3\.0\0/gs)) {
		bytes.fill(0, index + match.length, index + 2 + bytes[index + 2] * 256 + bytes[index + 3])
	}
	// Videos, including the one in a motion photo, have coordinates such as +48.8577+002.2950/. Drones omit the
	// leading zeros and the slash.
	for (const {index, 0: match} of text.matchAll(/[+-]\d{1,6}\.\d{2,20}[+-]\d{1,7}\.\d{2,20}(?:[+-][\d.]{1,20})?/g)) {
		bytes.set(new TextEncoder().encode(match.replace(/\d/g, '0')), index)
	}
	// MP4 has them as numbers in the box "loci", which becomes padding. A box begins with its size.
	for (const {index} of text.matchAll(/\0\0..loci\0{4}/gs)) {
		bytes.fill(0, index + 4, index + bytes[index + 2] * 256 + bytes[index + 3])
		bytes.set(new TextEncoder().encode('free'), index + 4)
	}
}

/**
 * clearGPS empties the GPS directory of a TIFF structure. It changes nothing in other data that begins like one.
 * @param {Uint8Array} tiff
 */
function clearGPS(tiff) {
	const view = new DataView(tiff.buffer, tiff.byteOffset, tiff.length)
	const littleEndian = tiff[0] === 0x49
	/** @param {number} at */
	const short = at => at + 2 <= tiff.length ? view.getUint16(at, littleEndian) : 0
	/** @param {number} at */
	const long = at => at + 4 <= tiff.length ? view.getUint32(at, littleEndian) : 0
	/** @param {number} directory */
	const entriesOf = directory => Array.from({length: directory < 8 ? 0 : short(directory)}, (_, i) => directory + 2 + i * entrySize)

	const pointer = entriesOf(long(4)).find(at => short(at) === gpsPointerTag && long(at + 4) === 1)
	const directory = pointer ? long(pointer + 8) : 0
	const entries = entriesOf(directory)
	if (!entries.length || entries.length > 64) return
	for (const at of entries) {
		const size = (typeSizes[short(at + 2)] ?? 0) * long(at + 4)
		if (size > 4 && size < 4096) tiff.fill(0, long(at + 8), long(at + 8) + size) // Smaller values are in the entry.
	}
	tiff.fill(0, directory, directory + 2 + entries.length * entrySize)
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
		if (!/^(tEXt|zTXt|iTXt)(XML:com\.adobe\.xmp|Raw profile|exif:GPS)/.test(start)) parts.push(bytes.subarray(at, end))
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

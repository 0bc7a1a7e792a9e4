// Pixels can look like metadata: in a dark, uncompressed picture, they read as digits and signs. This module finds them, so
// that photo.js searches only the rest. client/filetransfer/pixels.go has the same rules.

/** @typedef {{start: number, end: number}} Extent a range of offsets in a file */

export const entrySize = 12
/** How many entries of a directory are read. Without a limit, headers that share a directory would take quadratic time. */
const maxEntries = 256
/** The size of each TIFF field type, in bytes. */
const typeSizes = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4]

/**
 * textOf returns one character per byte, for searching.
 * @param {Uint8Array} bytes
 */
export function textOf(bytes) {
	let text = ''
	for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192))
	return text
}

/**
 * number reads an unsigned integer, or returns 0 outside the bytes.
 * @param {Uint8Array} bytes
 * @param {number} at
 * @param {number} size
 */
export function number(bytes, at, size, isLittleEndian = false) {
	if (at < 0 || at + size > bytes.length) return 0
	let n = 0
	for (let i = 0; i < size; i++) n = n * 256 + bytes[at + (isLittleEndian ? size - 1 - i : i)]
	return n
}

/** A TIFF structure, from its header on. Exif has this format too. */
export class Tiff {
	/** @param {Uint8Array} bytes */
	constructor(bytes) {
		this.bytes = bytes
	}

	/** @param {number} at */
	number(at, size = 4) {
		return number(this.bytes, at, size, this.bytes[0] === 0x49)
	}

	/** @param {number} entry has values of the returned size, which is 0 for an unknown type */
	typeSize(entry) {
		return typeSizes[this.number(entry + 2, 2)] ?? 0
	}

	/**
	 * find returns the offset of a directory's entry, or 0.
	 * @param {number} directory
	 * @param {number} tag
	 */
	find(directory, tag) {
		const count = directory < 8 ? 0 : Math.min(this.number(directory, 2), maxEntries)
		for (let entry = directory + 2; entry < directory + count * entrySize; entry += entrySize) {
			if (this.number(entry, 2) === tag) return entry
		}
		return 0
	}
}

/**
 * outsidePixels returns the parts of a picture that may have metadata, in order. The coded pictures of HEIC, AVIF and
 * JPEG XL count as such, like the further pictures and the video that follow a JPEG, because they are compressed.
 * @param {Uint8Array} bytes
 */
export function outsidePixels(bytes) {
	/** @type {Record<string, ((bytes: Uint8Array) => Extent[]) | undefined>} */
	const finders = {'\xff\xd8': jpegScans, RI: webpFrames, II: tiffStrips, MM: tiffStrips}
	const pixels = finders[textOf(bytes.subarray(0, 2))]?.(bytes) ?? []
	pixels.sort((a, b) => a.start - b.start).push({start: bytes.length, end: bytes.length})
	/** @type {Extent[]} */
	const parts = []
	let at = 0
	for (const extent of pixels) {
		const end = Math.min(extent.start, bytes.length)
		if (at < end) parts.push({start: at, end})
		at = Math.max(at, extent.end)
	}
	return parts
}

/**
 * jpegScans returns the coded data of the first picture. A scan ends at the next marker, except for a restart marker.
 * @param {Uint8Array} bytes
 */
function jpegScans(bytes) {
	const [startOfScan, endOfImage, firstRestart, lastRestart] = [0xda, 0xd9, 0xd0, 0xd7]
	const scans = []
	for (let at = 2; at + 4 <= bytes.length && bytes[at] === 0xff && bytes[at + 1] !== endOfImage;) {
		const marker = bytes[at + 1]
		at += 2 + number(bytes, at + 2, 2)
		if (marker !== startOfScan) continue
		const start = at
		for (; at + 1 < bytes.length; at++) {
			const next = bytes[at + 1]
			if (bytes[at] === 0xff && next !== 0 && (next < firstRestart || next > lastRestart)) break
		}
		scans.push({start, end: at})
	}
	return scans
}

/** @param {Uint8Array} bytes */
function webpFrames(bytes) {
	const frames = []
	for (let at = 12; at + 8 <= bytes.length;) {
		const end = at + 8 + number(bytes, at + 4, 4, true)
		if (['VP8 ', 'VP8L', 'ALPH', 'ANMF'].includes(textOf(bytes.subarray(at, at + 4)))) frames.push({start: at + 8, end})
		at = end + end % 2
	}
	return frames
}

/**
 * tiffStrips returns the strips and tiles of all pages, and of the further pictures of a raw photo. It omits an embedded
 * JPEG, which has metadata of its own.
 * @param {Uint8Array} bytes
 */
function tiffStrips(bytes) {
	const [stripOffsets, stripSizes, tileOffsets, tileSizes, subdirectories] = [273, 279, 324, 325, 330]
	const tiff = new Tiff(bytes)
	let budget = bytes.length // Only directories that overlap can exhaust it.
	const values = (/** @type {number} */ directory, /** @type {number} */ tag) => {
		const entry = tiff.find(directory, tag)
		const size = tiff.typeSize(entry)
		const count = tiff.number(entry + 4)
		if (!entry || !size || size > 4 || count > budget) return []
		budget -= count
		const at = size * count > 4 ? tiff.number(entry + 8) : entry + 8
		return Array.from({length: count}, (_, i) => tiff.number(at + i * size, size))
	}
	const strips = []
	const directories = new Set([tiff.number(4)]) // The loop also visits those that it adds.
	for (const directory of directories) {
		if (!directory) continue
		const offsets = values(directory, stripOffsets).concat(values(directory, tileOffsets))
		const sizes = values(directory, stripSizes).concat(values(directory, tileSizes))
		for (const [i, start] of offsets.slice(0, sizes.length).entries()) {
			if (number(bytes, start, 3) !== 0xffd8ff) strips.push({start, end: start + sizes[i]})
		}
		directories.add(tiff.number(directory + 2 + tiff.number(directory, 2) * entrySize))
		for (const subdirectory of values(directory, subdirectories)) directories.add(subdirectory)
	}
	return strips
}

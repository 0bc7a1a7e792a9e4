// Converting pasted HTML to the markup of comms/textformat. The page loads this module on first use.
import {findAll, parse} from './dom.js'

/** See maxColumns in comms/textformat. */
const maxColumns = 20
/** Browsers take seconds to convert or insert more. */
const maxHTML = 2e6
const maxLines = 500
const blocks = 'p, div, tr, dt, dd, h1, h2, h3, h4, h5, h6, ul, ol, li, pre, table, blockquote'

/** @param {string} text */
const oneLine = text => text.replace(/\s+/g, ' ').trim()

/**
 * enclose puts markup around the text of each line, which it must touch.
 * @param {string} text
 * @param {string} before
 */
const enclose = (text, before, after = before) => text.replace(/\S(.*\S)?/g, words => before + words + after)

/** @param {Node} parent whose children are converted, with each block on lines of its own */
function contentOf(parent) {
	/** @type {string[]} */
	const parts = []
	let separator = '' // what the previous block needs before further text
	for (const node of parent.childNodes) {
		const isBlock = node instanceof HTMLElement && (node.matches(blocks) || !!node.querySelector(blocks))
		const endsLine = parts.at(-1)?.endsWith('\n') ?? true
		let text = convert(node)
		if (node instanceof Text && !keepsSpaces(node) && (separator || endsLine)) text = text.trimStart()
		if (!text) continue
		if (isBlock && !endsLine) parts.push(parts.pop()?.trimEnd() ?? '', separator || '\n')
		else if (separator) parts.push(separator)
		parts.push(isBlock ? text.trimEnd() : text)
		separator = isBlock ? '\n' : ''
		if (isBlock && node.matches('p:not(li *), table')) separator = '\n\n'
	}
	return parts.join('')
}

/** @param {Node} node */
const keepsSpaces = node => !!node.parentElement?.closest('[data-style*="white-space: pre"], [data-style*="white-space:pre"]')

/**
 * @param {Node} node
 * @returns {string}
 */
function convert(node) {
	if (node instanceof Text) return keepsSpaces(node) ? node.data : node.data.replace(/\s+/g, ' ')
	if (!(node instanceof HTMLElement)) return ''
	if (node.localName === 'br') return '\n'
	if (node.localName === 'pre') return codeBlock(node)
	if (node.localName === 'code') return enclose(node.textContent, node.textContent.includes('`') ? '``' : '`')
	if (node instanceof HTMLImageElement) return node.alt // such as an emoji
	if (node.matches('[type=checkbox]')) return node.matches('[checked]') ? '☑' : '☐'
	if (node instanceof HTMLTableElement && isGrid(node)) return (node.caption ? contentOf(node.caption) + '\n\n' : '') + table(node)
	const text = contentOf(node)
	if (node.matches('li')) return listItem(node, text)
	if (node.matches(':is(ul, ol) > :is(ul, ol)')) return text.replace(/^/gm, '  ')
	if (node.matches('blockquote')) return text.trim().replace(/^/gm, '> ')
	if (node.matches('td, th')) return text + ' '
	if (node.querySelector(blocks)) return text
	if (node.matches('a')) return link(node.getAttribute('href') ?? '', text)
	// Google Docs puts everything into a <b> of normal weight.
	const isBold = node.matches('b:not([id^=docs-]), strong, h1, h2, h3, h4, h5, h6')
	if (isBold && !node.querySelector('b, strong')) return enclose(text, '**')
	if (node.matches('i, em')) return enclose(text, '_')
	return node.matches('s, del, strike, [data-style*=line-through]') ? enclose(text, '~~') : text
}

/** @param {HTMLElement} pre */
function codeBlock(pre) {
	for (const end of findAll(pre, 'br, div + div')) end.before('\n')
	const classes = [pre.parentElement, pre, pre.firstElementChild].map(e => e?.className).join(' ')
	const language = /\b(?:language|highlight-source)-([\w+#]+)/.exec(classes)?.[1] ?? ''
	return ['```' + language, pre.textContent.trimEnd(), '```'].join('\n')
}

/**
 * @param {string} url
 * @param {string} text
 */
function link(url, text) {
	const isOwnLabel = [url, url.replace(/\/$/, '')].includes(text.trim())
	if (!/^https?:\/\//.test(url) || isOwnLabel) return text
	const address = url.replace(/[ ()<>"`|]/g, sign => '%' + sign.charCodeAt(0).toString(16))
	return enclose(text.replaceAll('[', '(').replaceAll(']', ')'), '[', `](${address})`)
}

/**
 * @param {HTMLElement} item
 * @param {string} text
 */
function listItem(item, text) {
	const list = item.parentElement
	const sign = list instanceof HTMLOListElement ? list.start + findAll(list, ':scope > li').indexOf(item) + '.' : '-'
	if (item.querySelector('pre')) return `${sign} ${text.trim().replace(/^```/, '\n```')}` // A fence must begin its line.
	return `${sign} ${text.trim().replaceAll('\n', '\n  ')}`
}

/** @param {HTMLTableElement} element holds data, unlike the tables that lay out an email */
function isGrid(element) {
	const hasColumns = [...element.rows].some(row => row.cells.length > 1)
	return element.rows.length > 1 && hasColumns && !element.querySelector('table, pre')
}

/** @param {HTMLTableElement} element */
function table(element) {
	/** @type {string[][]} */
	const grid = [...element.rows].map(() => [])
	for (const [y, row] of [...element.rows].entries()) {
		let x = 0
		for (const cell of row.cells) {
			while (grid[y][x] !== undefined) x++ // A merged cell occupies the place.
			if (x + cell.colSpan > maxColumns) throw new RangeError('the table is too wide')
			for (const covered of grid.slice(y, y + cell.rowSpan)) {
				for (let i = 0; i < cell.colSpan; i++) covered[x + i] = ''
			}
			grid[y][x] = oneLine(contentOf(cell)).replace(/`[^`]*`|\|/g, found => found === '|' ? '\\|' : found)
		}
	}
	const rule = Array(Math.max(...grid.map(cells => cells.length))).fill('---')
	grid.splice(1, 0, rule)
	return grid.map(cells => `| ${rule.map((_, x) => cells[x] ?? '').join(' | ')} |`).join('\n')
}

/**
 * parseInert parses HTML that never joins the page, so nothing in it loads or runs. Styles and handlers are renamed
 * because the Content Security Policy would report them.
 * @param {string} html
 */
function parseInert(html) {
	const renamed = html.replace(/<\/?[a-z][^<>]*>/gi, tag => {
		return tag.replace(/\s(style|on\w+)=/gi, ' data-$1=').replace(/^(<\/?)style/i, '$1title')
	})
	const root = parse(renamed)
	for (const hidden of findAll(root, 'title, script, [hidden], [data-style*="display:none"], [data-style*="display: none"]')) hidden.remove()
	return root
}

/**
 * markdownOf returns the markup for the clipboard's two forms. Text without a table, link, list or code stays plain.
 * @param {string} html
 * @param {string} plain
 */
export function markdownOf(html, plain) {
	if (html.length > maxHTML || /^https?:\S+$/.test(plain.trim())) return plain
	const root = parseInert(html)
	const hasStructure = [...root.querySelectorAll('table')].some(isGrid) || root.querySelector('a[href^=http], li ~ li, pre, code')
	const isPartOfCode = root.querySelector('pre') && !plain.trim().includes('\n')
	if (!hasStructure || isPartOfCode || findAll(root, 'li, tr').length > maxLines) return plain
	const text = contentOf(root).trim()
	if (!text || text.split('\n').length > maxLines) return plain
	return text.includes('\n') ? text : plain.replace(plain.trim(), () => text) // keeps the spaces around a phrase
}

// Converting pasted HTML to the markup of comms/textformat. The page loads this module on first use.
// The clipboard's plain text decides the words, lines and columns: a conversion that has others is not used.
import {closesBlock} from './code_blocks.js'
import {findAll, parse} from './dom.js'

/** See maxColumns in comms/textformat. */
const maxColumns = 20
/** Browsers take seconds to convert or insert more. */
const maxHTML = 2e6
const maxLines = 500
const blocks = 'p, div, tr, dt, dd, h1, h2, h3, h4, h5, h6, ul, ol, li, pre, table, caption, blockquote, hr, ' +
	'section, article, header, footer, figcaption, summary'
/** The elements for each delimiter. Google Docs puts everything into a <b> of normal weight. */
const emphasis = {
	'**': 'b:not([id^=docs-]), strong, h1, h2, h3, h4, h5, h6', '_': 'i, em', '~~': 's, del, strike, [data-style*=line-through]',
}
/** A word after a fence is displayed as code unless comms/textformat knows it as a language. */
const languages = /\b(?:language|highlight-source)-(bash|c|cpp|css|diff|go|html|java|javascript|js|json|python|ruby|rust|sh|shell|sql|ts|typescript|xml|yaml)(?!\S)/

// During the conversion, noncharacters keep the markup apart from the words, and flag the lines of code and of tables.
const [inlineStart, inlineEnd, codeLine, tableRow, mergedCell] = '\ufdd2\ufdd3\ufdd4\ufdd5\ufdd6'
const added = /\ufdd0([^\ufdd1]*)\ufdd1|[\ufdd2-\ufdd6]/g
/** @param {string} text that the plain text lacks */
const markup = text => `\ufdd0${encodeURIComponent(text)}\ufdd1`
/** @param {string} text */
const withoutMarkup = text => text.replace(added, '')
/** @param {string} text */
const withMarkup = text => text.replace(added, (_, encoded = '') => decodeURIComponent(encoded))

/** @param {string} text */
const oneLine = text => text.replace(/\s+/g, ' ').trim()
/** @param {string} text whose spaces must not collapse */
const keepSpaces = text => text.replaceAll(' ', '\u00a0')
/** @param {string} line */
const isProse = line => !line.includes(codeLine) && !line.includes(tableRow)
/** @param {string} text whose lines are returned, except the blank ones */
const linesOf = text => text.split('\n').filter(line => line.trim()).map(line => line.replace(/ +/g, ' ').replace(/^ | $/g, ''))
/** @param {Node} parent */
const contentOf = parent => [...parent.childNodes].map(convert).join('')

/**
 * enclose puts markup around the text of each line, which it must touch.
 * @param {string} text
 * @param {string} before
 */
function enclose(text, before, after = before) {
	return text.replace(/\S(.*\S)?/g, words => inlineStart + markup(before) + words + markup(after) + inlineEnd)
}

/**
 * @param {string} text
 * @param {string} prefix of each line. Code and tables get none, because they must begin their lines.
 */
const indent = (text, prefix) => linesOf(text).map(line => isProse(line) ? markup(prefix) + line : line).join('\n')

/**
 * @param {Node} node
 * @returns {string}
 */
function convert(node) {
	if (node instanceof HTMLElement) return node.matches(blocks) ? `\n${convertElement(node)}\n` : convertElement(node)
	if (!(node instanceof Text)) return ''
	const style = node.parentElement?.closest('[data-style*=white-space]')?.getAttribute('data-style') ?? ''
	return /white-space[\w-]*: ?(pre|break)/.test(style) ? keepSpaces(node.data) : node.data.replace(/[ \t\r\n]+/g, ' ')
}

/** @param {HTMLElement} node */
function convertElement(node) {
	if (node.localName === 'br') return '\n'
	if (node.localName === 'pre') return codeBlock(node)
	if (node.matches('[type=checkbox]')) return markup(node.matches('[checked]') ? '☑' : '☐')
	if (node instanceof HTMLImageElement) return node.alt // such as an emoji
	if (node instanceof HTMLTableElement && isGrid(node)) return (node.caption ? convert(node.caption) : '') + table(node)
	const text = contentOf(node)
	if (node.matches('li')) return listItem(node, text)
	if (node.matches(':is(ul, ol) > :is(ul, ol)')) return indent(text, '  ')
	if (node.matches('blockquote')) return indent(text, '> ')
	if (node.matches('td, th')) return text + '\t'
	if (node.querySelector(blocks)) return text
	if (node.localName === 'code') return enclose(withoutMarkup(text), text.includes('`') ? '``' : '`')
	if (node.matches('a')) return link(node.getAttribute('href') ?? '', text)
	const style = Object.entries(emphasis).find(([, selector]) => node.matches(selector) && !node.querySelector(selector))
	return style ? enclose(text, style[0]) : text
}

/** @param {HTMLElement} pre */
function codeBlock(pre) {
	for (const end of findAll(pre, 'br, div + div')) end.before('\n')
	const classes = [pre.parentElement, pre, pre.firstElementChild].map(e => e?.className).join(' ')
	const code = linesOf(keepSpaces(pre.textContent)).map(line => codeLine + line).join('\n')
	if (code.split('\n').some(closesBlock)) throw new RangeError('the code would end its own block')
	return code && markup('```' + (languages.exec(classes)?.[1] ?? '') + '\n') + code + markup('\n```')
}

/**
 * @param {string} url
 * @param {string} text
 */
function link(url, text) {
	const label = withoutMarkup(text).trim()
	const isOwnLabel = [url, url.replace(/\/$/, '')].includes(label)
	const isReference = url.startsWith(location.origin + '/') && /^[@#]/.test(label) // copied from a message
	if (!/^https?:\/\//.test(url) || isOwnLabel || isReference || /[[\]]/.test(label)) return text
	return enclose(text, '[', `](${url.replace(/[ ()<>"`|]/g, sign => '%' + sign.charCodeAt(0).toString(16))})`)
}

/**
 * @param {HTMLElement} item
 * @param {string} text
 */
function listItem(item, text) {
	const [first, ...rest] = linesOf(text)
	if (!first) return ''
	const box = {true: ' ☑', false: ' ☐'}[item.getAttribute('aria-checked') ?? ''] ?? ''
	return markup(signOf(item) + box + (isProse(first) ? ' ' : '\n')) + first + '\n' + indent(rest.join('\n'), '  ')
}

/** @param {HTMLElement} item whose bullet, number or letter is returned */
function signOf(item) {
	const list = item.parentElement
	if (!(list instanceof HTMLOListElement)) return '-'
	const items = findAll(list, ':scope > li')
	const step = list.reversed ? -1 : 1
	let number = (list.reversed && !list.hasAttribute('start') ? items.length : list.start) - step
	for (const earlier of items.slice(0, items.indexOf(item) + 1)) number = Number(earlier.getAttribute('value') ?? number + step)
	const styled = /list-style(?:-type)?: ?(?:(?:in|out)side (?:none )?)?([\w-]+)/.exec(`${item.dataset.style};${list.dataset.style}`)
	const type = styled?.[1] ?? (item.getAttribute('type') || list.type || '1')
	if (type === '1' || type === 'decimal') return number + '.'
	if (!/^a$|-alpha|-latin/i.test(type) || number < 1 || number > 26) throw new RangeError('the numbering is unknown')
	return String.fromCharCode((/^A|^upper/.test(type) ? 64 : 96) + number) + '.'
}

/** @param {HTMLTableElement} element holds data, unlike the tables that lay out an email */
function isGrid(element) {
	const hasColumns = [...element.rows].some(row => [...row.cells].filter(cell => cell.hasChildNodes()).length > 1)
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
				for (let i = 0; i < cell.colSpan; i++) covered[x + i] = mergedCell
			}
			grid[y][x] = oneLine(contentOf(cell))
		}
	}
	const rule = Array(Math.max(...grid.map(cells => cells.length))).fill('---')
	// A selection omits the cells before its start, so the columns of a short first row are unknown.
	if (grid[0].length < rule.length) throw new RangeError('the first row is incomplete')
	return grid.map((cells, y) => {
		const row = rule.map((_, x) => cells[x] ?? '').join('\t')
		return tableRow + row + (y ? '' : markup('\n' + rule.join('\t')))
	}).join('\n')
}

/**
 * dropStrayMarkup removes the inline markup that would be displayed as text, as within a word or a URL.
 * @param {string} line
 * @returns {string}
 */
function dropStrayMarkup(line) {
	const innermost = /\ufdd2(\ufdd0[^\ufdd1]*.)([^\ufdd2\ufdd3]*)\ufdd0[^\ufdd1]*.\ufdd3/g
	const next = line.replace(innermost, (all, opener, words, at) => {
		const end = at + all.length
		const before = withoutMarkup(line.slice(line.lastIndexOf(' ', at) + 1, at)).split(/\s/).at(-1) ?? ''
		const after = withoutMarkup(line.slice(end).split(/\s/, 1)[0])
		return fits(withMarkup(opener), before, withoutMarkup(words), after) ? all.slice(1, -1) : words
	})
	return next === line ? line : dropStrayMarkup(next)
}

/**
 * fits reports whether comms/textformat recognizes a delimiter around some words.
 * @param {string} delimiter
 * @param {string} before the words, since the last space
 * @param {string} words
 * @param {string} after the words, until the next space
 */
function fits(delimiter, before, words, after) {
	if (delimiter in emphasis) {
		const standsAlone = /^[(“‘„«]*$/.test(before) && /^[)”’»—.,;:!?…]*$/.test(after)
		return standsAlone && /^[\p{L}\d@#$][^*_~=|]*$/u.test(words) && /[\p{L}\p{M}\d.,:!?)%]$/u.test(words)
	}
	const touches = (character = '') => /[\p{L}\d\\`]/u.test(character) && character < '\u2e80' // CJK has no spaces.
	if (touches(before.at(-1)) || /:\/\/|www\./.test(before)) return false
	return delimiter === '[' || !(touches(after[0]) || /^`|``|`$/.test(words))
}

/** @param {string} line of the conversion, which is returned as the user would type it */
function render(line) {
	const text = withMarkup(dropStrayMarkup(line))
	if (!line.includes(tableRow)) return text.replaceAll('\u00a0', ' ').trimEnd()
	const escaped = text.replace(/(`+).*?\1|\|/g, found => found === '|' ? '\\|' : found)
	return escaped.replace(/^.*\t.*/gm, row => `| ${row.replaceAll('\t', ' | ')} |`)
}

/**
 * countMatching returns how many lines of the plain text a line of the conversion stands for, or -1 if they differ.
 * @param {string} line
 * @param {string[]} plain the remaining lines that are not blank
 */
function countMatching(line, plain) {
	const columnsOf = (text = '') => withoutMarkup(text).split('\t').map(oneLine).join('\t').trimEnd()
	const [columns, wanted] = [columnsOf(line), columnsOf(plain[0])]
	if (!columns) return 0
	if (line.includes(codeLine)) return withoutMarkup(line).trimEnd() === keepSpaces(plain[0] ?? '').trimEnd() ? 1 : -1
	if (line.includes(tableRow)) {
		if (/(^|\t)[ \u00a0]{2}/.test(plain[0] ?? '')) return -1 // A cell would lose its indentation, as in a code listing.
		// Browsers omit merged cells, and word processors put each cell on a line.
		if (columns === wanted || columnsOf(line.replaceAll(mergedCell + '\t', '')) === wanted) return 1
		const cells = columns.split('\t').filter(Boolean)
		return cells.every((cell, i) => cell === oneLine(plain[i] ?? '')) ? cells.length : -1
	}
	const [, sign, item] = wanted.replace(/^\s*[•◦▪■●○·*]/, '-').match(/^\s*(\S+)\s+(.*)/) ?? []
	const isSameItem = item === columns && withMarkup(line.replace(/\ufdd1[^\ufdd0].*/, '\ufdd1')).trim() === sign
	return columns === wanted || isSameItem ? 1 : -1
}

/**
 * align returns the conversion with the blank lines of the plain text, or the plain text if they differ otherwise.
 * @param {string[]} lines of the conversion
 * @param {string} plain
 */
function align(lines, plain) {
	const rest = plain.split('\n')
	const result = []
	for (const [i, line] of lines.entries()) {
		const filled = rest.flatMap((text, at) => text.trim() ? [at] : [])
		const count = countMatching(line, filled.map(at => rest[at]))
		if (count < 0) return plain
		const text = render(line)
		const followsRow = line.includes(tableRow) && lines[i - 1]?.includes(tableRow)
		if (followsRow && text.includes('\n')) result.push('') // It begins another table.
		if (i && count && !followsRow) result.push(...rest.slice(0, filled[0]))
		if (count) rest.splice(0, filled[count - 1] + 1)
		result.push(text)
	}
	return rest.join('').trim() ? plain : result.join('\n')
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
	const invisible = 'title, script, comment, [hidden], [data-style*="display:none"], [data-style*="display: none"]'
	for (const element of findAll(root, invisible + ', [aria-checked] > img')) element.remove()
	return root
}

/**
 * markdownOf returns the markup for the clipboard's two forms. Text without a table, link, list or code stays plain.
 * It throws a RangeError if the markup cannot express the HTML.
 * @param {string} html
 * @param {string} plain
 */
export function markdownOf(html, plain) {
	if (html.length > maxHTML || /^https?:\S+$/.test(plain.trim())) return plain
	const root = parseInert(html)
	const hasStructure = [...root.querySelectorAll('table')].some(isGrid) || root.querySelector('a[href^=http], li ~ li, pre, code')
	const isPartOfCode = root.querySelector('pre') && !plain.trim().includes('\n')
	if (!hasStructure || isPartOfCode || findAll(root, 'li, tr').length > maxLines) return plain
	for (const image of root.querySelectorAll('img')) {
		if (!plain.includes(image.alt)) image.remove()
	}
	const lines = linesOf(contentOf(root))
	if (lines.length > maxLines) return plain
	const text = align(lines, plain)
	return text.includes('\n') ? text : plain.replace(plain.trim(), () => text.trim()) // keeps the spaces around a phrase
}

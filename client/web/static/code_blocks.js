// Where code blocks begin and end. This is a copy of the rule in comms/textformat/code_blocks.go, which explains it.

/** A line that continues after a second fence is prose with inline code. */
const openingFence = /^```(?![^]*```+[^`])/
/** A fence that ends the line, starts it without a language, or touches the code and no word or quotation mark. */
const closingFence = /```$|^[ \t]*```+(?!`|\w[\w+#-]*$)|[^ \t`]```+(?![\w"'`])/

/** @param {string} line of a code block */
export const closesBlock = line => closingFence.test(line.replace(/[ \t]+$/, ''))

/** @param {string} text may have a code block that is not closed yet */
export function endsInBlock(text) {
	let isOpen = false
	for (const line of text.split('\n')) {
		if (isOpen) isOpen = !closesBlock(line)
		else isOpen = openingFence.test(line.trimEnd()) && !closesBlock(line.slice('```'.length))
	}
	return isOpen
}

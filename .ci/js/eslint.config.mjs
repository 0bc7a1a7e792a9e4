import js from '@eslint/js'

export default [
	js.configs.recommended,
	{
		linterOptions: {reportUnusedDisableDirectives: 'error'},
		rules: {
			'no-undef': 'off', // The type checker knows the browser's globals.
			'no-sequences': ['error', {allowInParentheses: false}],
			'no-var': 'error',
			'one-var': ['error', 'never'],
			'prefer-const': 'error',
			eqeqeq: 'error',
			'max-lines': ['error', 300],
		},
	},
	{
		ignores: ['**/place.js'],
		rules: {
			'no-restricted-imports': ['error', {name: './state.js', importNames: ['setPlace'], message: 'Call changePlace.'}],
		},
	},
]

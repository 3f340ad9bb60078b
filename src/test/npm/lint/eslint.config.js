import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { rules: { eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error' } },
  { languageOptions: { globals: globals.browser } },
  // Only pages are served from src/main. Everything else may run in Node.js.
  { ignores: ['src/main/**'], languageOptions: { globals: globals.node } },
];

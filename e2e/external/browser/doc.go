// Package browser drives Chromium for the tests of the board.
//
// It provides a browser that exits with the test, one page at a time, and accessibility checks
// with axe-core, which npm downloads once into e2e/.cache. It needs Chromium, npm and, for Korean
// text, a Korean font.
package browser

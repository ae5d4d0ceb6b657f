// Package apiaccess parses the settings that control access to the HTTP API: token files and
// CORS origins. The API and the check of the flags both use it.
package apiaccess

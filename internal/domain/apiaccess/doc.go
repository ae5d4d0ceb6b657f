// Package apiaccess defines who may use the HTTP API: token files, the identities of signed-in
// people, and CORS origins. The API and the check of the flags both use it.
package apiaccess

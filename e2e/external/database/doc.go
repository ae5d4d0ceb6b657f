// Package database runs private PostgreSQL and MySQL servers on loopback for a test, and their
// command-line clients.
package database

// Package board tests the board in a browser. Besides Kafka, it needs Chromium, npm and oauth2-proxy.
//
//	make e2e-board
package board

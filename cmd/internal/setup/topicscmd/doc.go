// Package topicscmd is the commands topics create, topics check and topics acls.
package topicscmd

// Package command has what all commands share: their streams, logger and Kafka connections, and the checks of common flags.
package command

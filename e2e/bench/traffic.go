package main

import (
	"context"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"deliverystat/e2e/external/broker"
)

// traffic is what a process has sent to the brokers so far, and what they have stored.
type traffic struct {
	requests map[string]int64 // by the local address of the connection
	logs     map[string]int64 // bytes by topic
}

// requestsSince leaves out the connections that were closed in between. All measured systems keep theirs open.
func (t traffic) requestsSince(before traffic) (n int64) {
	for connection, requests := range t.requests {
		n += requests - before.requests[connection]
	}
	return n
}

// requestsOf returns how many TCP segments with data a process has sent on each of its connections to the brokers. On
// the loopback interface, that is one for each request below 64 kB, whatever the client. It needs ss, of iproute2.
func requestsOf(ctx context.Context, pid int, brokers []string) (map[string]int64, error) {
	out, err := exec.CommandContext(ctx, "ss", "--no-header", "--oneline", "--tcp", "--info", "--numeric", "--processes").Output()
	if err != nil {
		return nil, fmt.Errorf("listing connections with ss: %w", err)
	}
	requests := segmentsSent(string(out), pid, brokers)
	if len(requests) == 0 {
		return nil, fmt.Errorf("listing connections with ss: process %d has none to %s", pid, brokers)
	}
	return requests, nil
}

// segmentsSent reads the output of ss, whose fourth and fifth columns are the local and the remote address.
func segmentsSent(listing string, pid int, brokers []string) map[string]int64 {
	segments := map[string]int64{}
	for line := range strings.Lines(listing) {
		fields := strings.Fields(line)
		if len(fields) < 5 || !strings.Contains(line, ",pid="+strconv.Itoa(pid)+",") {
			continue
		}
		// A JVM has its IPv4 connections in IPv6 notation, so only the ports are compared.
		isRemote := func(address string) bool { return portOf(address) == portOf(fields[4]) }
		if !slices.ContainsFunc(brokers, isRemote) {
			continue
		}
		for _, field := range fields {
			if n, ok := strings.CutPrefix(field, "data_segs_out:"); ok {
				segments[fields[3]], _ = strconv.ParseInt(n, 10, 64) // ss prints a number
			}
		}
	}
	return segments
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// logSizes returns the bytes of each topic's segments on the first broker, which has all partitions.
func (s *stage) logSizes() (map[string]int64, error) {
	sizes := map[string]int64{}
	err := filepath.WalkDir(broker.DataDir(s.dir), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".log" {
			return nil //nolint:nilerr // the topics of earlier runs are being deleted
		}
		if info, err := entry.Info(); err == nil {
			partition := filepath.Base(filepath.Dir(path))
			sizes[partition[:strings.LastIndexByte(partition, '-')]] += info.Size()
		}
		return nil
	})
	return sizes, err
}

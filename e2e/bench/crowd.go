package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	requestTimeout = 15 * time.Second
	crowdWarmUp    = time.Second // in which the clients connect
)

// crowdTotals are the responses to a crowd after its warm-up.
type crowdTotals struct {
	Successes, Failures int64
	Wall                time.Duration
}

func (t crowdTotals) rate() float64 { return float64(t.Successes) / t.Wall.Seconds() }

// withCrowd calls meanwhile while clients repeat a request. They run in a process of their own, on one core,
// so that they do not delay the goroutines of meanwhile.
func withCrowd(ctx context.Context, address, path string, clients int, meanwhile func()) (totals crowdTotals, err error) {
	self, err := os.Executable()
	if err != nil {
		return totals, fmt.Errorf("finding this program: %w", err)
	}
	cmd := exec.CommandContext(ctx, self, "crowd", address, path, strconv.Itoa(clients))
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOMAXPROCS=1"), os.Stderr
	stdin, err1 := cmd.StdinPipe()
	stdout, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		return totals, fmt.Errorf("starting the clients: %w", err)
	}
	reports := json.NewDecoder(stdout)
	if err = reports.Decode(&totals); err == nil {
		meanwhile()
	}
	if err := errors.Join(err, stdin.Close(), reports.Decode(&totals), cmd.Wait()); err != nil {
		return totals, fmt.Errorf("running the clients: %w", err)
	}
	return totals, nil
}

// runCrowd is `bench crowd ADDRESS PATH CLIENTS`. It prints empty totals after the warm-up, and the final ones
// when its standard input ends.
func runCrowd(ctx context.Context, args []string) error {
	if len(args) != 3 {
		return errors.New("want ADDRESS PATH CLIENTS")
	}
	clients, err := strconv.Atoi(args[2])
	if err != nil {
		return fmt.Errorf("reading the number of clients: %w", err)
	}
	c := &crowd{address: args[0], request: fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n", args[1], args[0])}
	for range clients {
		go func() { // until the process exits
			for ctx.Err() == nil {
				if c.repeat(ctx) != nil {
					c.failures.Add(1)
					_ = pause(ctx, 100*time.Millisecond)
				}
			}
		}()
	}
	if err := pause(ctx, crowdWarmUp); err != nil {
		return err
	}
	c.successes.Store(0)
	c.failures.Store(0)
	began, reports := time.Now(), json.NewEncoder(os.Stdout)
	if err := reports.Encode(crowdTotals{}); err != nil {
		return fmt.Errorf("reporting the start: %w", err)
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	return errors.Join(err, reports.Encode(crowdTotals{c.successes.Load(), c.failures.Load(), time.Since(began)}))
}

// crowd is many clients with the same request. They use bare connections, because http.Client needs about as
// much CPU time as the server.
type crowd struct {
	address             string
	request             []byte
	successes, failures atomic.Int64
}

// repeat sends the request on one connection until the connection fails or the server closes it.
func (c *crowd) repeat(ctx context.Context) error {
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", c.address)
	if err != nil {
		return err
	}
	defer func() { _ = connection.Close() }()
	responses := bufio.NewReaderSize(connection, 32<<10)
	for {
		_ = connection.SetDeadline(time.Now().Add(requestTimeout)) // if it fails, so does the write
		if _, err := connection.Write(c.request); err != nil {
			return err
		}
		response, err := http.ReadResponse(responses, nil)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return err
		}
		if response.StatusCode == http.StatusOK {
			c.successes.Add(1)
		} else {
			c.failures.Add(1)
		}
		if response.Close {
			return nil
		}
	}
}

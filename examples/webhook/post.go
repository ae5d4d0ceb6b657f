package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"deliverystat/codecs"
)

// The reasons to skip a notification.
var (
	errTooOld  = errors.New("too old")
	errRefused = errors.New("refused")
)

// receiver is your HTTP service.
type receiver struct {
	url     string
	slack   bool // the service is an incoming webhook of Slack
	timeout time.Duration
	maxAge  time.Duration // of a raised record; 0 for no limit
}

// wants reports whether a notification is to be posted.
func (r receiver) wants(n *codecs.Notification) bool {
	return r.url != "" && !n.Backdated && (!r.slack || isForPeople(n))
}

// deliver posts until it succeeds or has a reason to skip the notification, even during a shutdown or
// rebalance: Goka commits the offset when the callback returns, and at those times also after ctx.Fail.
//
// The age counts from written, the record's timestamp, because JudgedAt is behind even in a new record.
func (r receiver) deliver(n *codecs.Notification, written time.Time) error {
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 30*time.Second) {
		// A cleared record is never too old, because the receiver may have its raised record.
		if n.State == "raised" && r.maxAge > 0 && time.Since(written) > r.maxAge {
			return errTooOld
		}
		err := r.post(n)
		if err == nil || errors.Is(err, errRefused) {
			return err
		}
		fmt.Fprintf(os.Stderr, "webhook: posting %q: %v; retrying in %s\n", n.ID, err, pause)
		<-time.After(pause)
	}
}

func (r receiver) post(n *codecs.Notification) error {
	var message any = n
	if r.slack {
		message = slackMessageOf(n)
	}
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	// The ID can hold any text, which a header cannot.
	request.Header.Set("Idempotency-Key", fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s/%s", n.ID, n.State))))
	// A redirect would turn the request into a GET, whose success would lose the notification.
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		return errors.Unwrap(err) // without the URL, which for Slack is a secret
	}
	_ = response.Body.Close() // only the status matters
	// These statuses are about one record. Others, such as 401 and 404, would skip every record.
	switch response.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return fmt.Errorf("%w with status %d", errRefused, response.StatusCode)
	}
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("unexpected status %s", response.Status)
	}
	return nil
}

package main

import (
	"fmt"
	"strings"

	"deliverystat/codecs"
)

// slackMessage is the body of a request to an incoming webhook of Slack.
type slackMessage struct {
	Text string `json:"text"`
}

// escapeForSlack keeps a value from an event, such as <!channel>, from becoming a mention or a link.
func escapeForSlack(text string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(text)
}

// isForPeople reports whether a notification belongs in a channel, where nobody can check its member safe.
// A delivery that stops being at risk by becoming overdue gets only the message that it is overdue.
func isForPeople(n *codecs.Notification) bool {
	return n.Safe && n.Reason != "overdue"
}

// slackMessageOf returns a sentence such as "D-1 is stuck (status CREATED, order O-77)".
func slackMessageOf(n *codecs.Notification) slackMessage {
	condition := strings.ReplaceAll(n.Kind, "_", " ")
	if n.State == "cleared" {
		condition = "no longer " + condition
	}
	text := n.DeliveryID + " is " + condition
	switch d := n.Delivery; {
	case d != nil && d.OrderID != "":
		text += fmt.Sprintf(" (status %s, order %s)", d.Status, d.OrderID)
	case d != nil:
		text += fmt.Sprintf(" (status %s)", d.Status)
	}
	return slackMessage{Text: escapeForSlack(text + ".")}
}

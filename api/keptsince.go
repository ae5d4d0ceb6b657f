package api

import (
	"deliverystat/codecs"
	"deliverystat/model"
)

// keptSinceText returns how far back lookups and lists of closed deliveries reach, or "" if that is unknown.
func (a *API) keptSinceText() string {
	if since := a.options.KeptSince(); since != model.None {
		return codecs.FormatTime(since)
	}
	return ""
}

// deliveryNotFound returns the problem of a lookup, which says how far back it has reached.
func (a *API) deliveryNotFound() *problemError {
	since := a.keptSinceText()
	if since == "" {
		return problemDeliveryNotFound.with("not live, and not closed")
	}
	problem := problemDeliveryNotFound.with("not live, and not closed since " + since + ", which is as far back as --keep-closed reaches")
	problem.KeptSince = since
	return problem
}

// notKept returns the error of a parameter whose time is before since, the result of [Options.KeptSince].
func notKept(parameter string, since int64) paramError {
	return paramError{parameter, "is before " + codecs.FormatTime(since) + ", which is as far back as --keep-closed reaches"}
}

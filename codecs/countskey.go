package codecs

import (
	"strconv"
	"strings"
)

// The first bytes of the keys of count-per-status.
const (
	contributionPrefix = "c/"
	totalPrefix        = "t/"
)

// ContributionKey is the key of one input partition's contribution to scope.
func ContributionKey(partition int32, scope string) string {
	return contributionPrefix + strconv.FormatInt(int64(partition), 10) + "/" + scope
}

// TotalKey is the key of the total of scope.
func TotalKey(scope string) string { return totalPrefix + scope }

// ParseCountsKey undoes ContributionKey (total false) and TotalKey (total true).
// A scope may contain slashes.
func ParseCountsKey(key string) (partition int32, scope string, total, ok bool) {
	if scope, ok = strings.CutPrefix(key, totalPrefix); ok {
		return 0, scope, true, true
	}
	rest, contribution := strings.CutPrefix(key, contributionPrefix)
	number, scope, found := strings.Cut(rest, "/")
	n, err := strconv.ParseUint(number, 10, 31)
	if !contribution || !found || err != nil || strconv.FormatUint(n, 10) != number {
		return 0, "", false, false
	}
	return int32(n), scope, false, true
}

//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// thisRelease stands for the binary under test.
const thisRelease = "this release"

// Each stream must give its right counts, and an earlier release may differ only as its case says. So a change
// that breaks what a release has counted rightly cannot go unnoticed.
func TestChangeStreamsDifferFromEarlierReleasesOnlyAsListed(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // some warnings about deletes take a minute
	for _, c := range slices.Concat(writtenComparisons(t), capturedComparisons(t)) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			current := c.start(t, thisRelease, harness.Binary) // first, because some of its warnings take a minute
			results := map[string]map[string]figures{}
			for _, release := range releasesSince(release040) {
				earlier := c.start(t, release, binaryOf(t, release))
				if earlier != nil {
					results[release] = earlier.count()
					require.NoError(t, earlier.served.Kill())
				}
			}
			results[thisRelease] = current.count()
			for _, s := range c.streams {
				t.Run(s.name, func(t *testing.T) { s.requireAsListed(t, results) })
			}
			if !c.anyWarning {
				current.awaitListedWarnings()
			}
		})
	}
}

// comparedStream is the content of a topic, and what each release makes of it. The store_id of its deliveries is its name.
type comparedStream struct {
	name    string
	mapping string // the profile of its source; "" is that of the deployment
	records []kafka.Record
	export  []string // the rows of its table in the end, as lines below exportHeader
	// transactional means that each tombstone is written in a transaction of its own.
	transactional bool

	want     figures // the right counts, unless there is a warning
	warnings []string
	earlier  []difference
}

// difference is a result of earlier releases that this release does not have.
type difference struct {
	releases []string
	counts   figures // nil if they refuse the profile
	why      string
}

func (s *comparedStream) differenceOf(release string) (difference, bool) {
	i := slices.IndexFunc(s.earlier, func(d difference) bool { return slices.Contains(d.releases, release) })
	if i < 0 {
		return difference{}, false
	}
	return s.earlier[i], true
}

func (s *comparedStream) isRefusedBy(release string) bool {
	d, listed := s.differenceOf(release)
	return listed && d.counts == nil
}

// requireAsListed compares the counts of each release, by release and stream, with those of the case.
func (s *comparedStream) requireAsListed(t *testing.T, results map[string]map[string]figures) {
	t.Helper()
	want, got := map[string]string{}, map[string]string{}
	for _, release := range append(releasesSince(release040), thisRelease) {
		want[release], got[release] = fmt.Sprint(s.want), fmt.Sprint(results[release][s.name])
		if d, listed := s.differenceOf(release); listed {
			require.NotEmpty(t, d.why)
			require.NotEqual(t, s.want, d.counts, "what is listed for %s is no difference", release)
			want[release] = fmt.Sprint(d.counts)
		}
	}
	require.Equal(t, want, got)
}

// comparison is a deployment that each release runs on the same streams.
type comparison struct {
	name       string
	profile    string
	direct     bool // the streams share the input, and are no sources
	reconciled bool // reconcile --remove-missing follows, with the exports of the streams
	anyWarning bool // the streams have invalid records on purpose
	streams    []comparedStream
}

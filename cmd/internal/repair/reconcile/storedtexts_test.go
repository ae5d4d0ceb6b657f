package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// Rows of earlier releases hold this reason, so the text here never changes.
func TestTheReasonOfARemovalKeepsItsReleasedWording(t *testing.T) {
	require.Equal(t, "differed from the database export", removalMark(codecs.Correction{Reason: defaultReason}).Reason)
	require.Equal(t, "differed from the database export: audit", removalMark(codecs.Correction{Reason: "audit"}).Reason)
}

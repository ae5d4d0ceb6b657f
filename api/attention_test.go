package api_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestAttentionCombinesWithOtherFilters(t *testing.T) {
	t.Parallel()
	type selection struct {
		promise model.Punctuality
		stuck   bool
		order   model.ListOrder
	}
	for query, want := range map[string]selection{
		"attention=true":                {model.NeedsAttention, true, model.ByUrgency},
		"attention=true&order=urgency":  {model.NeedsAttention, true, model.ByUrgency},
		"attention=true&order=priority": {model.NeedsAttention, true, model.ByPriority},
		"attention=true&order=id":       {model.NeedsAttention, true, model.ByID},
		"attention=true&older_than=1h":  {model.NeedsAttention, true, model.ByUrgency},
		"attention=true&stuck=true":     {model.NotJudged, true, model.ByUrgency},
		"attention=true&overdue=true":   {model.Overdue, false, model.ByUrgency},
		"attention=true&at_risk=true":   {model.AtRisk, false, model.ByUrgency},
		"attention=false&overdue=true":  {model.Overdue, false, model.ByPromise},
		"attention=false&region=abroad": {model.NotJudged, false, model.ByID},
	} {
		w := newWorld(t)
		require.Equal(t, http.StatusOK, get(t, w.api(t), "/v1/deliveries?"+query).StatusCode, query)
		asked := w.deliveries.asked
		require.Equal(t, want, selection{asked.Promise, asked.Stuck != nil, asked.Order}, query)
	}
}

func TestAttentionRejectsWhatItCannotList(t *testing.T) {
	t.Parallel()
	a := newWorld(t).api(t)
	for query, parameter := range map[string]string{
		"attention=yes": "attention", "attention=true&closed=true": "attention", "attention=true&status=DELIVERED": "attention",
		"order=urgency": "order", "order=priority": "order",
		"attention=true&order=promise": "order", "attention=true&order=excess": "order", "attention=true&order=recent": "order",
	} {
		errs := requireProblem(t, get(t, a, "/v1/deliveries?"+query), "invalid-parameters")["errors"].([]any)
		require.Len(t, errs, 1, query)
		require.Equal(t, parameter, errs[0].(map[string]any)["parameter"], query)
	}
}

// A delivery that becomes overdue between two requests would otherwise be on both pages.
func TestAllPagesOfAttentionAreJudgedAtTheTimeOfTheFirst(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w := listWorld(t, 3)
		const path = "/v1/deliveries?attention=true&limit=1"
		began := time.Now().UnixNano()
		cursor := get(t, w.api(t), path).object(t)["next_cursor"].(string)
		for _, last := range []string{"D-000 배달", "D-001 배달"} {
			<-time.After(time.Hour)
			requireCursorError(t, get(t, w.api(t), "/v1/deliveries?limit=1&cursor="+cursor))
			cursor, _ = get(t, w.api(t), path+"&cursor="+cursor).object(t)["next_cursor"].(string)
			require.Equal(t, began, w.deliveries.asked.Now)
			require.Equal(t, &model.LiveKey{Time: rowOf("").Since, ID: last, Partition: 2}, w.deliveries.asked.After)
		}
		get(t, w.api(t), path)
		require.Equal(t, began+int64(2*time.Hour), w.deliveries.asked.Now, "a new first page")
	})
}

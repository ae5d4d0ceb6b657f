// Command main prints what TestGeneratedClients compares with curl. The client is generated into
// a copy of this package.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"time"

	_ "github.com/oapi-codegen/runtime" // for the generated client
	_ "go.yaml.in/yaml/v3"              // likewise
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func main() {
	ctx := context.Background()
	client := must(NewClientWithResponses(os.Args[1], WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+os.Args[2])
		return nil
	})))
	counts := func(p GetCountsParams) *Counts { return must(client.GetCountsWithResponse(ctx, &p)).JSON200 }

	page := GetCountsParams{By: new("region"), Stuck: new(true), Order: new(GetCountsParamsOrder("stuck")), Limit: new(2)}
	first := counts(page)
	page.Cursor = first.NextCursor
	var groups, deliveries, overdue, labels []any
	for _, g := range append(*first.Groups, *counts(page).Groups...) {
		groups = append(groups, []any{g.Region, g.Counts, g.Stuck, g.StuckTotal})
	}
	store := counts(GetCountsParams{StoreId: new("S-1"), Stuck: new(false)})
	failed := must(client.ListDeliveriesWithResponse(ctx, &ListDeliveriesParams{Status: new("FAILED"), Limit: new(3)})).JSON200
	for _, d := range failed.Deliveries {
		deliveries = append(deliveries, []any{d.DeliveryId, d.Dimensions})
	}
	recent := ListDeliveriesParams{Overdue: new(true), Order: new(ListDeliveriesParamsOrder("recent"))}
	for _, d := range must(client.ListDeliveriesWithResponse(ctx, &recent)).JSON200.Deliveries {
		overdue = append(overdue, []any{d.Promise, d.PromisedBy.Unix(), (*d.Stays)[0].Seconds})
	}
	for _, s := range must(client.GetStatusesWithResponse(ctx, nil)).JSON200.Statuses {
		labels = append(labels, s.Labels)
	}
	must(client.TakeDeliveryWithResponse(ctx, "D/1", TakeDeliveryJSONRequestBody{Note: new("배달")}))

	fmt.Printf("%s\n", must(json.Marshal([]any{
		groups,
		[]any{store.Counts, store.Closed},
		counts(GetCountsParams{ClosedSince: new(time.Date(2100, 1, 1, 0, 0, 0, 0, time.FixedZone("", 9*3600)))}).Closed,
		(*counts(GetCountsParams{Durations: new(true)}).Durations)["CREATED"].P90Seconds / 3600,
		[]any{failed.Total, deliveries},
		counts(GetCountsParams{Promises: new(true)}).Promises,
		overdue,
		labels,
		must(client.GetDeliveryWithResponse(ctx, "D/1", nil)).JSON200.Taken.Note,
		must(client.GetDeliveryWithResponse(ctx, "none", nil)).ApplicationproblemJSON404.Type,
	})))
}

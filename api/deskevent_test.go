package api_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestAStreamSaysWhenClaimsAreOutsideItsFilter(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w, _ := deskWorld(t)
		for id, region := range map[string]string{"near": "jeju", "far": "seoul", "evicted": "seoul"} {
			row := rowOf(id)
			row.Dimensions[model.Region] = region
			w.deliveries.set(at(-1, -1, 17), row)
		}
		a := w.api(t)
		stream := serve(t, a).subscribe(streamPath + "?region=jeju")
		nextIsOutside := func() bool {
			for {
				e, ok := stream.read()
				require.True(t, ok)
				if e.kind == "desk" {
					var data map[string]any
					require.NoError(t, json.Unmarshal([]byte(e.data), &data))
					return data["claims_outside_filter"] == true
				}
			}
		}
		change := func(method, path, body string) {
			require.Equal(t, http.StatusOK, send(t, a, method, path, body).StatusCode)
		}
		claim := func(id, body string) { change(http.MethodPut, "/v1/deliveries/"+id+"/taken", body) }
		require.False(t, nextIsOutside(), "the client may have missed any claim")

		claim("near", `{"by":"kim"}`)
		require.False(t, nextIsOutside())

		claim("far", `{"by":"kim"}`)
		require.True(t, nextIsOutside())

		claim("far", `{"by":"kim","note":"called"}`)
		change(http.MethodDelete, "/v1/deliveries/near/taken?by=kim", "")
		require.False(t, nextIsOutside(), "one of two changes is inside")

		claim("far", `{"by":"kim","note":"called again"}`)
		change(http.MethodPut, "/v1/deliveries/near/notes/1", `{"by":"park","note":"customer called"}`)
		require.False(t, nextIsOutside(), "a note without a claim is inside")

		claim("far", `{"by":"kim","until":"2m"}`)
		require.True(t, nextIsOutside())
		require.True(t, nextIsOutside(), "the end of the snooze")

		change(http.MethodPut, "/v1/rules/stuck-after/CREATED", `{"after":"1h"}`)
		require.False(t, nextIsOutside(), "no claim has changed")

		claim("far", `{"by":"kim"}`)
		claim("evicted", `{"by":"kim"}`)
		w.deliveries.mu.Lock()
		delete(w.deliveries.rows, "evicted")
		w.deliveries.mu.Unlock()
		require.False(t, nextIsOutside(), "one region is unknown")
	})
}

func TestAStreamOfAServiceHearsOfAReleaseAfterASnooze(t *testing.T) {
	bubble(t, func(t *testing.T) {
		w, _ := deskWorld(t)
		for id, service := range map[string]string{"near": "bike", "far": "van"} {
			row := rowOf(id)
			row.Dimensions[model.Service] = service
			w.deliveries.set(at(-1, -1, 17), row)
		}
		a := w.api(t)
		stream := serve(t, a).subscribe(streamPath + "?service=bike")
		requireInside := func(what string) {
			for {
				e, ok := stream.read()
				require.True(t, ok)
				if e.kind == "desk" {
					require.NotContains(t, e.data, "claims_outside_filter", what)
					return
				}
			}
		}
		change := func(method, path, body string) {
			require.Equal(t, http.StatusOK, send(t, a, method, "/v1/deliveries/"+path, body).StatusCode)
		}
		requireInside("the first event")
		change(http.MethodPut, "near/taken", `{"by":"kim","until":"2m"}`)
		requireInside("the snooze")
		requireInside("the end of the snooze")

		change(http.MethodPut, "far/taken", `{"by":"kim"}`)
		change(http.MethodDelete, "near/taken?by=kim", "")

		requireInside("no claim was in force, but the list has shown an owner")
	})
}

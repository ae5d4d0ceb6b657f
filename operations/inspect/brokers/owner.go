package brokers

import (
	"context"
	"strings"
	"time"

	"deliverystat/health/ledger"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/topics"
)

// OtherDeployment returns a note if the topics were written by processors that have none of these sources, and else "".
// It also returns "" without sources, because only processors need them. And it does if the counts table cannot be
// read, because an administrator who creates topics needs no Read permission.
func OtherDeployment(ctx context.Context, cluster *Cluster, names model.Topics, sources []string) string {
	if len(sources) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	counted, err := table.CountedPartitions(ctx, cluster.Client, &names)
	others, found := ledger.OtherSources(counted, sources)
	if err != nil || !found {
		return ""
	}
	if len(others) == 0 {
		others = []string{names.Events}
	} else if missing, err := topics.Missing(cluster.Admin, others); err == nil && len(missing) == len(others) {
		return "" // misspelled names, which have since been corrected
	}
	return "these topics belong to a deployment that reads " + strings.Join(others, ", ") + ", and the events of " + strings.Join(sources, ", ") +
		" would be added to its counts: for a separate deployment, set --topic-prefix"
}

// Command generate writes the Grafana dashboards into the given directory. It is a separate module, because
// Grafana's SDK checks names and types but would be the service's largest dependency. Run go generate
// ./deploy/grafana, and commit the output.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: generate FOLDER")
		os.Exit(2)
	}
	meanings, err := readMeanings()
	if err != nil {
		log.Fatal(err)
	}
	for name, b := range map[string]*dashboard.DashboardBuilder{"deliverystat.json": deliveries(meanings), "deliverystat-health.json": health()} {
		if err := write(filepath.Join(os.Args[1], name), b); err != nil {
			log.Fatal(err)
		}
	}
}

func write(path string, b *dashboard.DashboardBuilder) error {
	built, err := b.Build()
	if err != nil {
		return fmt.Errorf("building the dashboard: %w", err)
	}
	for i := range built.Panels { // links refer to panels by ID
		id := uint32(i + 1)
		if built.Panels[i].RowPanel != nil {
			built.Panels[i].RowPanel.Id = id
		} else if built.Panels[i].Panel.Id == nil { // a panel that has moved keeps the ID of its first place
			built.Panels[i].Panel.Id = &id
		}
	}
	// The SDK's default placement would hide these in a menu.
	for i := range built.Links {
		built.Links[i].Placement = nil
	}
	for i := range built.Annotations.List {
		built.Annotations.List[i].Placement = nil
	}
	text, err := json.MarshalIndent(built, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding the dashboard: %w", err)
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

// source is the data source that the reader chooses.
func source() common.DataSourceRef {
	return common.DataSourceRef{Type: new("prometheus"), Uid: new("$datasource")}
}

// Label matchers for the selected installs and replicas.
const (
	installs = `cluster=~"$cluster",namespace=~"$namespace",job=~"$job"`
	replicas = installs + `,instance=~"$instance"`
)

// base returns the settings, variables and annotations that both dashboards share.
func base(uid, title, description string) *dashboard.DashboardBuilder {
	return dashboard.NewDashboardBuilder(title).
		Uid(uid).
		Description(description).
		Tags([]string{"deliverystat"}).
		Readonly().
		Refresh("30s").
		Time("now-6h", "now").
		Timezone("browser").
		Tooltip(dashboard.DashboardCursorSyncCrosshair).
		WithVariable(dashboard.NewDatasourceVariableBuilder("datasource").Label("Data source").Type("prometheus")).
		// One install at a time, so that legends need not name it.
		WithVariable(variable("namespace", "label_values(deliverystat_build_info, namespace)")).
		WithVariable(variable("job", `label_values(deliverystat_build_info{namespace=~"$namespace"}, job)`)).
		// The cluster comes last, so that a link without it still selects its namespace and job.
		// Where there is no such label, the value is empty, and matches all series.
		WithVariable(variable("cluster", `label_values(deliverystat_build_info{namespace=~"$namespace",job=~"$job"}, cluster)`)).
		Annotation(dashboard.NewAnnotationQueryBuilder().Name("Deploys").Datasource(source()).Enable(true).IconColor("blue").
			Expr("count by (namespace, job, version) (deliverystat_build_info{" + installs + "}) unless count by (namespace, job, version) (deliverystat_build_info{" + installs + "} offset 5m)").
			TitleFormat("{{version}}").TagKeys("version")).
		Annotation(dashboard.NewAnnotationQueryBuilder().Name("Alerts").Datasource(source()).Enable(true).IconColor("red").
			Expr(`ALERTS{alertname=~"Deliverystat.*",alertstate="firing",` + installs + `}`).
			TitleFormat("{{alertname}}").TagKeys("severity"))
}

func link(title, url string) *dashboard.DashboardLinkBuilder {
	return dashboard.NewDashboardLinkBuilder(title).Type(dashboard.DashboardLinkTypeLink).Icon("external link").Url(url)
}

// dataLink opens a URL from a value of a panel. The SDK's own type has the members of a dashboard link.
func dataLink(title, url string) []dashboard.DynamicConfigValue {
	return []dashboard.DynamicConfigValue{{Id: "links", Value: []map[string]any{{"title": title, "url": url, "targetBlank": true}}}}
}

func textBox(name, value string) *dashboard.TextBoxVariableBuilder {
	return dashboard.NewTextBoxVariableBuilder(name).DefaultValue(dashboard.StringOrMap{String: &value}).Current(option(value, value))
}

func option(text, value string) dashboard.VariableOption {
	return dashboard.VariableOption{Text: dashboard.StringOrArrayOfString{String: &text}, Value: dashboard.StringOrArrayOfString{String: &value}}
}

// anyOrOne is a variable that defaults to All.
func anyOrOne(name, query string) *dashboard.QueryVariableBuilder {
	return variable(name, query).IncludeAll(true).AllValue(".*").Current(option("All", "$__all"))
}

// variable lets the reader choose among the values of a query.
func variable(name, query string) *dashboard.QueryVariableBuilder {
	return dashboard.NewQueryVariableBuilder(name).Label(name).Datasource(source()).
		Query(dashboard.StringOrMap{String: &query}).
		Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc)
}

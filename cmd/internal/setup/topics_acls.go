package setup

import (
	"context"
	"slices"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/operations/inspect/acl"
)

//go:generate sh -c "go run ../../deliverystat topics acls > ../../../deploy/kafka/acls.txt"

type aclsCommand struct {
	config.Naming
	config.ClientFile
	config.Notifications

	Principal    string   `help:"Kafka principal to authorize." default:"User:deliverystat" placeholder:"User:NAME"`
	Roles        []string `help:"Roles to authorize: processors, api, counts, report, archive, corrections (import, reconcile, reread, close, and closing through the API)." default:"processors,api,report,archive" oneof:"processors,api,counts,report,archive,corrections"`
	Sources      []string `help:"Source topics, as for serve." placeholder:"TOPIC[=PROFILE]"`
	KafkaBrokers []string `help:"Bootstrap brokers in the printed commands." default:"localhost:9092" placeholder:"HOST:PORT"`
	MSKCluster   string   `name:"msk-cluster" help:"Print an IAM policy for this Amazon MSK cluster instead of commands." placeholder:"ARN"`
}

// Check implements config.Checker.
func (c *aclsCommand) Check(problems *config.Problems) {
	c.Naming.Check(problems)
	c.CheckBrokers(problems)
	if kind, name, ok := strings.Cut(c.Principal, ":"); !ok || kind == "" || name == "" {
		problems.Add("principal", "want TYPE:NAME, such as User:deliverystat, got %q", c.Principal)
	}
	if _, err := acl.IAMPolicy(nil, c.MSKCluster); c.MSKCluster != "" && err != nil {
		problems.Add("msk-cluster", "%v", err)
	}
}

// Run implements command.Command.
func (c *aclsCommand) Run(_ context.Context, p *command.Process) error {
	d := acl.Deployment{
		Topics:     c.Topics(),
		Sources:    (&config.Sourcing{Sources: c.Sources}).Names(),
		Processors: slices.Contains(c.Roles, config.RoleProcessors),
		API:        slices.Contains(c.Roles, config.RoleAPI),
		Counts:     slices.Contains(c.Roles, config.RoleCounts),
		Archive:    slices.Contains(c.Roles, "archive"),
		Report:     slices.Contains(c.Roles, "report"),
		Notify:     c.Notify,

		Corrections: slices.Contains(c.Roles, "corrections"),
	}
	permissions := append(acl.Required(d), acl.Optional(d)...)
	lines := acl.Commands(permissions, strings.Join(c.KafkaBrokers, ","), c.Principal)
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i] + " " + config.Quoted(c.ToolFlags()...))
	}
	if c.MSKCluster != "" {
		policy, err := acl.IAMPolicy(permissions, c.MSKCluster)
		if err != nil {
			return err
		}
		lines = []string{policy}
	}
	p.Printf("%s\n", strings.Join(lines, "\n"))
	return nil
}

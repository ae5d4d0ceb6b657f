package serve

import (
	"context"
	_ "embed"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/service"
	"deliverystat/internal/timeparse"
)

//go:generate go -C ../../../.ci/licenses run . ../../cmd/deliverystat ../../cmd/internal/serve/licenses.txt

// licenses has the license texts of all modules in the binary. Most must accompany it, and the image
// has no other file. A generator of our own collects them, because go-licenses needs the network.
//
//go:embed licenses.txt
var licenses string

// VersionCommand is deliverystat version.
type VersionCommand struct {
	Licenses bool `help:"Print the licenses of all included modules instead."`
	config.OutputFlag
}

// Run implements command.Command.
func (c *VersionCommand) Run(_ context.Context, p *command.Process) error {
	if c.Licenses && c.WantsJSON() {
		p.Out().JSON(map[string]string{"licenses": licenses})
		return nil
	}
	if c.Licenses {
		p.Printf("%s", licenses)
		return nil
	}
	b := service.ReadBuildInfo()
	if c.WantsJSON() {
		p.Out().JSON(map[string]string{
			"version": b.Version, "revision": b.Revision, "go": b.GoVersion, "goka": b.Goka, "sarama": b.Sarama, "tzdata": timeparse.ZoneDatabase,
		})
		return nil
	}
	p.Printf("deliverystat %s (revision %s)\ngo %s\ngoka %s\nsarama %s\ntzdata %s\n",
		b.Version, b.Revision, b.GoVersion, b.Goka, b.Sarama, timeparse.ZoneDatabase)
	return nil
}

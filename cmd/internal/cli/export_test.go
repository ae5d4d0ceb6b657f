package cli

var (
	Examples = examples
	Report   = report
)

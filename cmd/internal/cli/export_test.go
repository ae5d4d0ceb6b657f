package cli

var (
	Examples = examples
	Report   = printError
)

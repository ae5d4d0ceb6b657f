package config

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"deliverystat/codecs/input"
)

// EnvPrefix begins the name of every environment variable.
const EnvPrefix = "DELIVERYSTAT_"

// HelpAll is the name of the flag that prints the complete help. Like --help, it is not a setting.
const HelpAll = "help-all"

// ErrHelp is returned after help was asked for and printed.
var ErrHelp = errors.New("help printed")

// Invocation is how a command was called.
type Invocation struct {
	Args           []string // without the name of the program
	Env            []string // "NAME=value", as os.Environ returns them
	Stdout, Stderr io.Writer
}

// Parsed is a valid invocation.
type Parsed struct {
	// Context may have a model without the other commands.
	Context *kong.Context
	// UnknownVariables are the variables with our prefix that no flag has.
	UnknownVariables []string
	// IgnoredProperties are the properties of --kafka-config-file that have no effect.
	IgnoredProperties []string
	// PropertyWarnings say which of its security properties are switched off, and by what.
	PropertyWarnings []string
	// FileWarnings say which settings of --config are ignored.
	FileWarnings []string

	withoutFlags map[string]string // the settings that only that file has, except secrets
	models       models

	configuredZone string
}

// Common are the flags that every command has.
type Common struct {
	Config    string `help:"YAML configuration file, with flag names as keys." placeholder:"FILE" group:"Common flags"`
	LogFormat string `help:"Log format: text, json, or auto (text on a terminal)." default:"auto" oneof:"auto,text,json" group:"Common flags"`
	LogLevel  string `help:"Minimum log level: debug, info, warn or error." default:"info" oneof:"debug,info,warn,error" group:"Common flags"`
}

// Checker is implemented by a command that validates its options after parsing.
type Checker interface {
	// Check adds the problems of the options.
	Check(*Problems)
}

// Parse fills grammar, a pointer to a struct of commands, from an invocation.
// It returns ErrHelp if help was printed, or a *UsageError with all problems.
func Parse(grammar any, in Invocation, options ...kong.Option) (*Parsed, error) {
	var unknown []string
	for {
		p := &parse{env: environment(in.Env), sources: map[string]string{}}
		ctx, err := p.parse(grammar, in, options)
		switch {
		case p.helped:
			return nil, ErrHelp
		case err == nil:
			return p.finish(ctx, unknown)
		}
		rest, name := withoutUnknownFlag(in.Args, err)
		if name == "" {
			p.problems.AddLine("%s", unknownCommand(err))
			return nil, &UsageError{append(unknown, p.problems.lines...)}
		}
		in.Args, unknown = rest, append(unknown, unknownFlag(name, err))
	}
}

// withoutUnknownFlag returns args without the unknown flag in err and its value, so that the other
// arguments can be validated too. It has to match the error text: kong v1.17 does not export its
// unknownFlagError, which has the flag's name only in its message. TestWrongUsageIsOneLineEach in
// cmd/internal/cli fails if that text changes. name is "" unless err is about a flag in args.
func withoutUnknownFlag(args []string, err error) (rest []string, name string) {
	name, found := strings.CutPrefix(err.Error(), "unknown flag ")
	if !found {
		return nil, ""
	}
	name, _, _ = strings.Cut(name, ",")
	for i, arg := range args {
		switch {
		case arg == name && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-"):
			return slices.Concat(args[:i], args[i+2:]), name
		case arg == name, strings.HasPrefix(arg, name+"="):
			return slices.Concat(args[:i], args[i+1:]), name
		}
	}
	return nil, ""
}

// parse is one pass over the arguments.
type parse struct {
	env      map[string]string
	file     *file
	problems Problems
	sources  map[string]string // where a value not given by flag comes from
	helped   bool
	models   models
	known    func() []string // names of the flags of all commands
}

func (p *parse) parse(grammar any, in Invocation, options []kong.Option) (*kong.Context, error) {
	options = slices.Concat([]kong.Option{
		kong.Writers(in.Stdout, in.Stderr),
		kong.Exit(func(int) { p.helped = true }),
		kong.ValueFormatter(helpWithEnv),
		kong.WithBeforeResolve(p.openFile),
		kong.Resolvers(kong.ResolverFunc(p.resolve)),
	}, p.modelOptions(), options)
	p.models = models{reflect.TypeOf(grammar).Elem(), options}
	p.known = sync.OnceValue(p.models.allFlagNames)
	k, err := kong.New(grammar, p.models.forArguments(in.Args)...)
	if err != nil {
		return nil, fmt.Errorf("building the command line: %w", err)
	}
	return k.Parse(in.Args)
}

// modelOptions returns the options without which kong cannot build a model.
func (p *parse) modelOptions() []kong.Option {
	return append(p.mappers(), kong.Name("deliverystat"), kong.Vars{"profiles": strings.Join(input.BuiltinProfiles(), ", ")})
}

func (p *parse) finish(ctx *kong.Context, unknown []string) (*Parsed, error) {
	parsed := &Parsed{Context: ctx, UnknownVariables: p.unknownVariables(), models: p.models, configuredZone: p.configuredZone()}
	if p.file != nil {
		parsed.FileWarnings = p.file.warnings
	}
	p.applyClientFile(parsed)
	if checker, ok := reflect.TypeAssert[Checker](ctx.Selected().Target.Addr()); ok {
		checker.Check(&p.problems)
	}
	if lines := slices.Concat(unknown, p.problems.lines); len(lines) > 0 {
		return nil, &UsageError{append(lines, parsed.FileWarnings...)} // an ignored setting may be the cause
	}
	return parsed, nil
}

// reject records an invalid value, and where it comes from.
func (p *parse) reject(flag, format string, args ...any) {
	if source := p.sources[flag]; source != "" {
		format += " (from " + source + ")"
	}
	p.problems.Add(flag, format, args...)
}

// openFile reads the config file, if there is one, before flags are resolved.
func (p *parse) openFile(ctx *kong.Context) error {
	path := p.env[variable("config")]
	for _, flag := range ctx.Flags() {
		if given, _ := ctx.FlagValue(flag).(string); flag.Name == "config" && given != "" {
			path = given
		}
	}
	if path != "" && p.file == nil {
		settings := slices.DeleteFunc(slices.Clone(p.known()), func(flag string) bool { return flag == "config" })
		p.file = readFile(path, settings, &p.problems)
	}
	return nil
}

// argsOnly is the tag of a flag that neither the environment nor the config file sets, because other commands give its name another meaning.
const argsOnly = "argsonly"

// resolve finds a value for a flag that the arguments do not give.
func (p *parse) resolve(ctx *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	if flag.Tag.Has(argsOnly) || isUnusedConnection(ctx, flag) {
		return nil, nil //nolint:nilnil // see below
	}
	if value := p.env[variable(flag.Name)]; value != "" {
		p.sources[flag.Name] = variable(flag.Name)
		return value, nil
	}
	if p.file != nil {
		if value, ok := p.file.values[flag.Name]; ok {
			p.sources[flag.Name] = fmt.Sprintf("%s:%d", p.file.path, p.file.lines[flag.Name])
			return value, nil
		}
	}
	return nil, nil //nolint:nilnil // this is how kong learns that the resolver has no value
}

// isUnusedConnection reports whether a flag configures the cluster of a [TopicReader] that was given no topic. The
// variables and the configuration file may be those of a real deployment, and must not stop such a command.
func isUnusedConnection(ctx *kong.Context, flag *kong.Flag) bool {
	if !strings.HasPrefix(flag.Name, "kafka-") || ctx.Selected() == nil {
		return false
	}
	_, isTopicReader := reflect.TypeAssert[TopicReader](ctx.Selected().Target.Addr())
	namesTopic := func(argument *kong.Path) bool { return argument.Flag != nil && argument.Flag.Name == "topic" }
	return isTopicReader && !slices.ContainsFunc(ctx.Path, namesTopic)
}

func (p *parse) unknownVariables() []string {
	var unknown []string
	for name := range p.env {
		if strings.HasPrefix(name, EnvPrefix) && !slices.ContainsFunc(p.known(), func(flag string) bool { return variable(flag) == name }) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	return unknown
}

// environment returns the variables by name.
func environment(environ []string) map[string]string {
	env := map[string]string{}
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		env[name] = value
	}
	return env
}

// variable returns the environment variable of a flag.
func variable(flag string) string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// helpWithEnv names in --help-all the environment variable of each flag, and its
// default where the placeholder hides that.
func helpWithEnv(v *kong.Value) string {
	if v.Flag == nil || isHelp(v.Flag) || v.Tag.Has(argsOnly) {
		return v.Help
	}
	notes := "$" + variable(v.Name)
	if v.Flag.PlaceHolder != "" && v.HasDefault && v.Default != "" {
		notes = "default " + v.Default + "; " + notes
	}
	return strings.TrimSuffix(v.Help, ".") + " (" + notes + ")."
}

func isHelp(flag *kong.Flag) bool { return flag.Name == "help" || flag.Name == HelpAll }

// Effective returns the effective settings of the selected command, by flag name.
func (p *Parsed) Effective() map[string]string {
	effective := map[string]string{}
	maps.Copy(effective, p.withoutFlags)
	for _, flag := range p.Context.Flags() {
		if !isHelp(flag) {
			effective[flag.Name] = strings.Join(values(flag.Target), ",")
		}
	}
	// The flag of serve has no default, because the board uses the zone of the browser unless the flag is set.
	if zone, found := effective["time-zone"]; found && zone == "" {
		effective["time-zone"] = "UTC"
	}
	return effective
}

// given returns those of the effective settings that an argument, a variable or the config file has set.
func (p *Parsed) given() map[string]string {
	given := p.Effective()
	maps.DeleteFunc(given, func(name, _ string) bool {
		return !slices.ContainsFunc(p.Context.Path, func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == name })
	})
	return given
}

// shared is given without the flags that concern only the report of this invocation.
func (p *Parsed) shared() map[string]string {
	shared := p.given()
	delete(shared, "output")
	delete(shared, "all")
	return shared
}

// CommandLine returns a command line for another command, with those of its flags that this invocation
// has set, from any source.
func (p *Parsed) CommandLine(command string) string {
	return strings.Join(slices.Concat([]string{"deliverystat", command}, asArguments(p.models.flagsOf(command), p.shared())), " ")
}

// PrintACLs returns the command line of topics acls for this deployment. A SASL user name becomes the principal.
func (p *Parsed) PrintACLs() string {
	line := p.CommandLine("topics acls")
	settings := p.Effective()
	mechanism := strings.ToLower(settings["kafka-sasl-mechanism"])
	userIsPrincipal := mechanism == "plain" || strings.HasPrefix(mechanism, "scram")
	if user := settings["kafka-sasl-user"]; user != "" && userIsPrincipal {
		line += " --principal=" + quoted("User:"+user)
	}
	return line
}

// NextCommand returns a command line for another command that runs in the same environment. So it repeats only the
// flags that were arguments, and not the output format, the timeout or --dry-run. A flag in args replaces that of
// this invocation.
func (p *Parsed) NextCommand(command string, args ...string) string {
	given := p.shared()
	delete(given, "timeout")
	delete(given, "dry-run")
	if command != p.Context.Selected().Path() {
		delete(given, "override") // each command has its own guards
		delete(given, "since")    // and its own selection, which could hide the answer
		delete(given, "partition")
	}
	for _, step := range p.Context.Path {
		if step.Flag != nil && step.Resolved {
			delete(given, step.Flag.Name)
		}
	}
	words := []string{"deliverystat", command}
	for _, arg := range args {
		words = append(words, quoted(arg))
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "--") {
			delete(given, name[2:])
		}
	}
	flags := slices.Concat(p.Context.Model.Flags, p.models.flagsOf(command))
	return strings.Join(append(words, asArguments(flags, given)...), " ")
}

// asArguments returns an argument for each flag that has a value.
func asArguments(flags []*kong.Flag, values map[string]string) (words []string) {
	for _, flag := range flags {
		if value, has := values[flag.Name]; has {
			words = append(words, "--"+flag.Name+"="+quoted(value))
		}
	}
	return words
}

// Quoted joins words into a shell command line, quoting them where needed.
func Quoted(words ...string) string {
	quotedWords := make([]string, len(words))
	for i, word := range words {
		quotedWords[i] = quoted(word)
	}
	return strings.Join(quotedWords, " ")
}

func quoted(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:,=@%+"
	if strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

package config

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"

	"deliverystat/cmd/internal/config/clientprops"
	"deliverystat/internal/reload"
)

// ClientFile is the flag that names a client.properties file. [Parse] fills the flags that were
// not given from it; its secrets have no flags, and are read from it again for each use.
type ClientFile struct {
	KafkaConfigFile string `help:"Kafka client properties, for Java or librdkafka: brokers, TLS, SASL and schema registry. Flags override the file." placeholder:"FILE" group:"Kafka connection"`

	client *clientFile
}

func (c *ClientFile) attachToKafka(f *clientFile) (path string) {
	c.client = f
	return c.KafkaConfigFile
}

// ToolFlags returns the arguments with which Kafka's console tools use the same file.
func (c *ClientFile) ToolFlags() []string {
	if c.KafkaConfigFile == "" {
		return nil
	}
	return []string{"--command-config", c.KafkaConfigFile}
}

// TransactionsTool returns the command line of kafka-transactions.sh up to its action.
func (c *ClientFile) TransactionsTool(brokers []string) string {
	return Quoted(append([]string{"kafka-transactions.sh", "--bootstrap-server", strings.Join(brokers, ",")}, c.ToolFlags()...)...)
}

// clientFile is the parsed client.properties file, shared by the connections of one invocation. A nil
// one has no settings.
type clientFile struct {
	path   string
	read   func() ([]byte, error)
	getenv func(string) string
	// values and problems are those of the file that no flag overrides.
	values   map[string]clientprops.Value
	problems []clientprops.Problem
	// tokens has a cache for each OAuth client, which Kafka and the schema registry may share.
	tokens *sync.Map
}

const registryFlags = "schema-registry-"

// TopicReader is a command that connects to a cluster only to read a topic, which then takes the place of --sources.
type TopicReader interface{ ReadsTopic() bool }

// applyClientFile fills the selected command from its client file.
func (p *parse) applyClientFile(parsed *Parsed) {
	ctx := parsed.Context
	command := ctx.Selected().Target.Addr().Interface()
	f := &clientFile{getenv: func(name string) string { return p.env[name] }, tokens: &sync.Map{}}
	if c, ok := command.(interface{ attachToRegistry(*clientFile) }); ok {
		c.attachToRegistry(f)
	}
	if c, ok := command.(interface{ attachToKafka(*clientFile) string }); ok {
		f.path = c.attachToKafka(f)
	}
	reader, isTopicReader := command.(TopicReader)
	if f.path == "" || (isTopicReader && !reader.ReadsTopic()) {
		return
	}
	settings, err := f.open()
	if err != nil {
		f.problems = []clientprops.Problem{{Setting: clientprops.FileSetting, Text: err.Error()}}
		return
	}
	f.values, f.problems = settings.Values, settings.Problems

	flags, given := map[string]reflect.Value{}, parsed.given()
	for _, flag := range ctx.Flags() {
		flags[flag.Name] = flag.Target
	}
	parsed.IgnoredProperties, parsed.PropertyWarnings = settings.Ignored, settings.Warnings
	if given["kafka-tls-enable"] == "false" && f.value("kafka-tls-enable") != "" {
		parsed.PropertyWarnings = append(parsed.PropertyWarnings, "--kafka-tls-enable=false overrides security.protocol and the ssl properties")
	}
	f.override(given)
	sources, takesSources := parsed.Effective()["sources"]
	lacksSources := takesSources && sources == "" && !isTopicReader
	if lacksSources || !f.namesRegistry(given) {
		f.drop(registryFlags + "*")
		clear(settings.Inherited)
	}
	if _, inherits := settings.Inherited[registryFlags+"password-file"]; inherits {
		f.checkInherited(cmp.Or(f.value("kafka-sasl-mechanism"), given["kafka-sasl-mechanism"]))
	}
	for to, from := range settings.Inherited {
		if f.values[from].Text == "" { // the registry follows the flags that override Kafka's setting
			delete(f.values, to)
			if target, has := flags[to]; has && given[to] == "" && given[from] != "" {
				assign(target, given[from])
			}
		}
	}
	p.problems.origins, parsed.withoutFlags = map[string]string{}, map[string]string{}
	for name, value := range f.values {
		p.problems.origins[name] = value.Property + " in " + f.path
		if target, has := flags[name]; has && !value.Inline {
			assign(target, value.Text)
		} else if !value.Inline {
			parsed.withoutFlags[name] = value.Text
		}
	}
}

// checkInherited keeps Kafka's secret from a registry login of another kind.
func (f *clientFile) checkInherited(mechanism string) {
	login, want := f.values[clientprops.RegistryLogin], "PLAIN or SCRAM"
	fits := takesPassword(mechanism)
	if login.Text == oauthBearer {
		fits, want = mechanism == oauthBearer, oauthBearer
	}
	if login.Text != "" && !fits {
		f.problems = append(f.problems, clientprops.Problem{Setting: registryFlags + "url", Property: login.Property, Text: "inheriting requires the SASL mechanism " + want})
	}
}

func (f *clientFile) open() (*clientprops.Settings, error) {
	content, err := readSmall(f.path)
	if err != nil {
		return nil, err
	}
	f.read = func() ([]byte, error) { return readSmall(f.path) }
	if info, err := os.Stat(f.path); err == nil && !info.Mode().IsRegular() { // a pipe can be read once
		f.read = func() ([]byte, error) { return content, nil }
	}
	return clientprops.Parse(content, f.getenv)
}

// override drops the settings that the given flags replace, and those of the alternatives that the
// flags exclude.
func (f *clientFile) override(given map[string]string) {
	alternatives := map[string][]string{
		"kafka-sasl-token-file":         {"kafka-sasl-token-*", "kafka-sasl-user", "kafka-sasl-password-file", "kafka-sasl-scopes", "kafka-sasl-audience"},
		"kafka-sasl-token-url":          {"kafka-sasl-token-file"},
		"kafka-sasl-password-file":      {"kafka-kerberos-keytab-file"},
		"kafka-tls-keystore-file":       {"kafka-tls-cert-file", "kafka-tls-key-file"},
		"kafka-tls-cert-file":           {"kafka-tls-keystore-file"},
		registryFlags + "keystore-file": {registryFlags + "cert-file", registryFlags + "key-file"},
		registryFlags + "cert-file":     {registryFlags + "keystore-file"},
		registryFlags + "token-file":    {registryFlags + "token-*", registryFlags + "user", registryFlags + "password-file", registryFlags + "scopes", registryFlags + "audience"},
		registryFlags + "token-url":     {registryFlags + "token-file"},
		registryFlags + "password-file": {clientprops.RegistryLogin},
		registryFlags + "user":          {registryFlags + "token-file"},
	}
	for name, value := range given {
		switch inFile := f.values[name].Text; {
		case name == "kafka-tls-enable" && value == "false":
			f.drop("kafka-tls-*")
		case name == "kafka-sasl-mechanism" && value != inFile && !(takesPassword(value) && takesPassword(inFile)):
			f.drop("kafka-sasl-*", "kafka-kerberos-*", "kafka-aws-*")
		case name == "kafka-tls-enable", name == "kafka-sasl-mechanism", name == registryFlags+"url":
			delete(f.values, name) // the problems of what these switch on remain
		case name == clientprops.FileSetting, value == "" && name == "kafka-brokers":
		case value == "":
			f.drop(name)
		case strings.HasSuffix(name, "keystore-password-file") && given[strings.Replace(name, "-password", "", 1)] != "":
			f.drop(name, strings.Replace(name, "keystore", "key", 1)) // it belongs to another keystore
		default:
			f.drop(append(alternatives[name], name)...)
		}
	}
}

// namesRegistry reports whether the flags or the file ask for a schema registry.
func (f *clientFile) namesRegistry(given map[string]string) bool {
	ofURL := func(p clientprops.Problem) bool { return p.Property == "schema.registry.url" }
	if address, has := given[registryFlags+"url"]; has {
		f.problems = slices.DeleteFunc(f.problems, ofURL)
		return address != ""
	}
	return f.value(registryFlags+"url") != "" || slices.ContainsFunc(f.problems, ofURL)
}

// drop removes settings with their problems. A name that ends in * is a prefix.
func (f *clientFile) drop(names ...string) {
	dropped := func(setting string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			prefix, isPrefix := strings.CutSuffix(name, "*")
			return setting == name || isPrefix && strings.HasPrefix(setting, prefix)
		})
	}
	maps.DeleteFunc(f.values, func(setting string, _ clientprops.Value) bool { return dropped(setting) })
	f.problems = slices.DeleteFunc(f.problems, func(p clientprops.Problem) bool { return dropped(p.Setting) })
}

func assign(target reflect.Value, text string) {
	switch target.Interface().(type) {
	case bool:
		target.SetBool(text == "true")
	case []string:
		target.Set(reflect.ValueOf(splitList(text)))
	default:
		target.SetString(text)
	}
}

// report adds the problems for which concern returns true, and reports whether there are any.
func (f *clientFile) report(problems *Problems, concern func(clientprops.Problem) bool) (found bool) {
	if f == nil {
		return false
	}
	for _, p := range f.problems {
		if concern(p) {
			found = true
			problems.AddLine("--%s %s: %s", clientprops.FileSetting, f.path, strings.TrimPrefix(p.Property+": "+p.Text, ": "))
		}
	}
	return found
}

// CheckBrokers reports only what keeps the file from naming the brokers. It is for commands that
// do not connect.
func (c *ClientFile) CheckBrokers(problems *Problems) {
	c.client.report(problems, func(p clientprops.Problem) bool { return p.Property == "" || p.Setting == "kafka-brokers" })
}

func ofRegistry(p clientprops.Problem) bool { return strings.HasPrefix(p.Setting, registryFlags) }

// value returns a setting that is not secret. Some have no flag.
func (f *clientFile) value(setting string) string {
	if f == nil || f.values[setting].Inline {
		return ""
	}
	return f.values[setting].Text
}

// current returns the source of a setting's latest value, or the zero source if the file does not
// decide it.
func (f *clientFile) current(setting string) reload.Source {
	if f == nil || f.values[setting].Text == "" {
		return reload.Source{}
	}
	return reload.Source{Name: f.path, Read: func() ([]byte, error) {
		content, err := f.read()
		if err != nil {
			return nil, err
		}
		settings, err := clientprops.Parse(content, f.getenv)
		if err != nil {
			return nil, err
		}
		for _, p := range settings.Problems {
			if p.Setting == clientprops.FileSetting {
				return nil, fmt.Errorf("%s: %s", p.Property, p.Text)
			}
		}
		// The new secret may be meant for another server, or for another mechanism.
		destinations := []string{"kafka-brokers", "kafka-tls-enable", "kafka-sasl-mechanism", "kafka-sasl-token-url"}
		if strings.HasPrefix(setting, registryFlags) {
			destinations = append(destinations, registryFlags+"url", registryFlags+"token-url", clientprops.RegistryLogin)
		}
		for _, name := range destinations {
			if was, has := f.values[name]; has && was.Text != settings.Values[name].Text {
				return nil, fmt.Errorf("%s has changed in %s: restart to apply it", was.Property, f.path)
			}
		}
		was, is := f.values[setting], settings.Values[setting]
		if is.Text == "" || is.Inline != was.Inline {
			return nil, fmt.Errorf("%s is missing or invalid in %s", was.Property, f.path)
		}
		return []byte(is.Text), nil
	}}
}

// inline is [clientFile.current] for content that the client file embeds, where the flag takes a path.
func (f *clientFile) inline(setting string) reload.Source {
	if f == nil || !f.values[setting].Inline {
		return reload.Source{}
	}
	return f.current(setting)
}

// has reports whether a flag that names a file is set, or the client file has its content.
func (f *clientFile) has(setting, path string) bool { return path != "" || f.inline(setting).IsSet() }

// name returns the name of a setting in messages: its property if the file sets it, else its flag.
func (f *clientFile) name(setting string) string {
	if f != nil && f.values[setting].Text != "" {
		return f.values[setting].Property
	}
	return "--" + setting
}

func (f *clientFile) env(name string) string {
	if f == nil {
		return ""
	}
	return f.getenv(name)
}

// trial returns a copy whose clients share nothing with the real ones.
func (f *clientFile) trial() *clientFile {
	if f == nil {
		return nil
	}
	trial := *f
	trial.tokens = &sync.Map{}
	return &trial
}

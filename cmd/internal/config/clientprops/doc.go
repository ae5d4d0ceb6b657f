// Package clientprops translates a Kafka client.properties file, in the spelling of the Java
// client or of librdkafka, into the settings of deliverystat.
//
// Every property has one of three outcomes: it becomes a setting, it is a [Problem] because it
// concerns security and cannot be honored, or it is listed as ignored. Problems and the list never
// contain the value of a secret, even if a broken line makes a secret look like a property name.
package clientprops

// Settings is the translation of a file. Keys are flag names; a few settings exist only in such files.
type Settings struct {
	Values map[string]Value
	// Inherited maps settings of the schema registry to the Kafka settings that they copy.
	Inherited map[string]string
	Problems  []Problem
	// Ignored are the names of the properties without effect, sorted.
	Ignored []string
	// Warnings name the security properties that security.protocol switches off.
	Warnings []string
}

// Value is the value of one setting.
type Value struct {
	Text string
	// Inline is set if Text is the content of the file that the flag would name. It is then secret.
	Inline bool
	// Property is the name of the property in the file.
	Property string
}

// Problem is a property that cannot be honored.
type Problem struct {
	// Setting is the setting that the property maps to. If a flag overrides it, the problem does not apply.
	Setting string
	// Property is empty if the problem concerns the file as a whole.
	Property string
	Text     string
}

// Parse translates the content of a file. getenv serves the environment's config provider. The
// error is that of a file that is not in properties format.
func Parse(content []byte, getenv func(string) string) (*Settings, error) {
	properties, err := decode(content)
	if err != nil {
		return nil, err
	}
	settings := &Settings{Values: map[string]Value{}, Inherited: map[string]string{}}
	file := &section{Settings: settings, values: properties, used: map[string]bool{}}
	file.providers(getenv)
	file.kafka()
	file.registry()
	file.classifyUnused()
	return settings, nil
}

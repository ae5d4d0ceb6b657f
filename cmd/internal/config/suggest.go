package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// synonym returns the known setting that Kafka's tools or another command call name, or "".
func synonym(name string, known []string) string {
	var setting string
	switch letters(name) {
	case "bootstrapserver", "bootstrapservers", "kafkabootstrapservers", "brokerlist", "broker", "brokers":
		setting = "kafka-brokers"
	case "commandconfig", "consumerconfig":
		setting = "kafka-config-file"
	case "topic", "topics":
		setting = "sources"
	case "source", "sources":
		setting = "topic"
		if slices.Contains(known, "sources") {
			setting = "sources"
		}
	}
	if !slices.Contains(known, setting) {
		return ""
	}
	return setting
}

// letters removes what differs between topic-prefix, topic_prefix, topic.prefix and topicPrefix.
func letters(name string) string {
	return strings.NewReplacer("-", "", "_", "", ".", "", " ", "").Replace(strings.ToLower(name))
}

// suggestion returns the known setting that an unknown name probably means, or "".
func suggestion(name string, known []string) (best string) {
	if setting := synonym(name, known); setting != "" {
		return setting
	}
	typed := letters(name)
	limit := min(2, len(typed)/3) // any short name is two edits away from another
	for _, setting := range known {
		if edits := editDistance(typed, letters(setting)); edits <= limit {
			best = setting
			limit = edits - 1
		}
	}
	return best
}

// editDistance returns the Levenshtein distance. kong does not export its own.
func editDistance(a, b string) int {
	previous := make([]int, len(b)+1)
	for j := range previous {
		previous[j] = j
	}
	current := make([]int, len(b)+1)
	for i := range len(a) {
		current[0] = i + 1
		for j := range len(b) {
			replace := previous[j]
			if a[i] != b[j] {
				replace++
			}
			current[j+1] = min(replace, previous[j+1]+1, current[j]+1)
		}
		previous, current = current, previous
	}
	return previous[len(b)]
}

// unknownSetting returns the message about an unknown key of the config file.
func unknownSetting(key string, known []string) string {
	if setting := suggestion(key, known); setting != "" {
		return fmt.Sprintf("unknown setting %q, did you mean %q?", key, setting)
	}
	return fmt.Sprintf("unknown setting %q", key)
}

// unknownCommand returns the message of kong's error. For a word that is no command, it lists the commands. As in
// withoutUnknownFlag, only the text of the error has that word.
func unknownCommand(err error) string {
	word, unexpected := strings.CutPrefix(err.Error(), "unexpected argument ")
	failed, ok := errors.AsType[*kong.ParseError](err)
	if !unexpected || !ok || failed.Context == nil {
		return err.Error()
	}
	parent := cmp.Or(failed.Context.Selected(), failed.Context.Model.Node)
	if len(parent.Children) == 0 {
		return err.Error()
	}
	word, _, _ = strings.Cut(word, ", did you mean")
	var commands []string
	for _, child := range parent.Children {
		commands = append(commands, child.Name)
	}
	slices.Sort(commands)
	alternatives := "The commands of " + parent.FullPath() + " are: " + strings.Join(commands, ", ")
	if meant := suggestion(word, commands); meant != "" {
		return fmt.Sprintf("unknown command %q, did you mean %q? %s", word, meant, alternatives)
	}
	return fmt.Sprintf("unknown command %q. %s", word, alternatives)
}

// unknownFlag returns the message for kong's error about an unknown flag. A synonym replaces kong's suggestions,
// which only have a similar spelling.
func unknownFlag(name string, err error) string {
	var known []string
	if failed, ok := errors.AsType[*kong.ParseError](err); ok && failed.Context != nil {
		for _, flag := range failed.Context.Flags() {
			known = append(known, flag.Name)
		}
	}
	if flag := synonym(name, known); flag != "" {
		return fmt.Sprintf("unknown flag %s, did you mean %q?", name, "--"+flag)
	}
	return err.Error()
}

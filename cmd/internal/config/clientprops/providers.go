package clientprops

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// variable is ${provider:key} or ${provider:path:key}.
var variable = regexp.MustCompile(`\$\{([^}:]*):(?:([^}]*?):)?([^}]*)\}`)

const providerPackage = "org.apache.kafka.common.config.provider."

// providers replaces the variables of Kafka's own config providers. As in Kafka, a variable of a
// provider that the file does not declare is ordinary text.
func (s *section) providers(getenv func(string) string) {
	declared, _ := s.get("config.providers")
	lookups := map[string]func(path, key string) (string, error){}
	for _, alias := range list(declared) {
		name := "config.providers." + alias + ".class"
		switch class, _ := s.get(name); class {
		case providerPackage + "FileConfigProvider":
			lookups[alias] = fromPropertiesFile
		case providerPackage + "DirectoryConfigProvider":
			lookups[alias] = fromDirectory
		case providerPackage + "EnvVarConfigProvider":
			lookups[alias] = func(_, key string) (string, error) {
				if value := getenv(key); value != "" {
					return value, nil
				}
				return "", fmt.Errorf("environment variable %s is not set", key)
			}
		default:
			if !word.MatchString(alias) {
				name = "config.providers"
			}
			s.reject(FileSetting, name, "want FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider of %s", strings.TrimSuffix(providerPackage, "."))
		}
	}
	for _, name := range s.unused() {
		if strings.HasPrefix(name, "config.providers.") { // parameters restrict what a provider may read
			s.used[name] = true
			s.reject(FileSetting, name, unsupported)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.values)) {
		s.values[name] = strings.TrimSpace(variable.ReplaceAllStringFunc(s.values[name], func(text string) string {
			m := variable.FindStringSubmatch(text)
			if lookups[m[1]] == nil {
				return text
			}
			value, err := lookups[m[1]](m[2], m[3])
			if err != nil {
				s.reject(FileSetting, name, "config provider %s: %v", m[1], err)
			}
			return value
		}))
	}
}

func fromPropertiesFile(path, key string) (string, error) {
	content, err := os.ReadFile(path) //nolint:gosec // G304: the operator names the file
	if err != nil {
		return "", err
	}
	text, err := textOf(content)
	if err != nil {
		return "", fmt.Errorf("%s is not a text file", path)
	}
	parsed, err := load(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	value, found := parsed.Get(key)
	if !found {
		return "", fmt.Errorf("%s has no property %s", path, key)
	}
	return value, nil
}

func fromDirectory(path, key string) (string, error) {
	content, err := os.ReadFile(filepath.Join(path, filepath.Base(key))) //nolint:gosec // G304: the operator names the file
	// A final line end is no part of a password, and would end up within the quotes of a JAAS option.
	return strings.TrimRight(string(content), "\r\n"), err
}

package clientprops

import (
	"regexp"
	"slices"
	"strings"
)

// FileSetting is the [Problem.Setting] of problems that no flag overrides.
const FileSetting = "kafka-config-file"

const (
	kafkaBrokers = "kafka-brokers"
	tlsEnable    = "kafka-tls-enable"
)

// address is host:port, after the name of a listener that both clients skip.
var address = regexp.MustCompile(`^(?:[\w-]+://)?((?:[\w.%-]+|\[[\w:.%]+\])(:\d+)?)$`)

// kafka translates the connection to the brokers.
func (s *section) kafka() {
	servers, name := s.get("bootstrap.servers", "metadata.broker.list")
	brokers := list(servers)
	for i, broker := range brokers {
		m := address.FindStringSubmatch(broker)
		if m == nil {
			s.reject(kafkaBrokers, name, "want host:port, comma-separated and without quotes; entry %d is not", i+1)
			brokers = nil
			break
		}
		if brokers[i] = m[1]; m[2] == "" {
			brokers[i] += ":9092" // the default of librdkafka
		}
	}
	s.set(kafkaBrokers, name, strings.Join(brokers, ","), false)
	s.plain("kafka-rack", "client.rack")
	codec, name := s.oneOf("kafka-compression", []string{"none", "gzip", "snappy", "lz4", "zstd"}, "compression.type", "compression.codec")
	s.set("kafka-compression", name, codec, false)

	s.ignore("ssl.client.auth") // a setting of brokers, which clients ignore
	protocol, name := s.oneOf(FileSetting, []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, "security.protocol")
	if name == "" && slices.ContainsFunc(s.unused(), func(n string) bool { return strings.HasPrefix(n, "ssl.") || strings.HasPrefix(n, "sasl.") }) {
		// Kafka's clients would ignore these properties, and connect with less protection than intended.
		s.reject(FileSetting, "security.protocol", "missing, so the ssl and sasl properties would have no effect: set it to SSL, SASL_SSL, SASL_PLAINTEXT or PLAINTEXT")
	}
	if strings.HasSuffix(protocol, "SSL") {
		s.set(tlsEnable, name, "true", false)
		s.tls("kafka-tls-", "", tlsEnable)
	} else {
		s.switchedOff(protocol, "ssl.", "enable.ssl.")
	}
	if strings.HasPrefix(protocol, "SASL") {
		s.sasl()
	} else {
		s.switchedOff(protocol, "sasl.", "enable.sasl.")
	}
}

// switchedOff warns of the properties that the protocol does not use. Kafka's clients ignore them too.
func (s *section) switchedOff(protocol string, prefixes ...string) {
	before := len(s.Ignored)
	if s.ignore(prefixes...); len(s.Ignored) > before {
		s.Warnings = append(s.Warnings, "security.protocol="+protocol+" does not use "+strings.Join(s.Ignored[before:], ", "))
		s.Ignored = s.Ignored[:before]
	}
}

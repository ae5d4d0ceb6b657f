// Package config reads the settings of a command: flags, environment
// variables, and a YAML file, in this order of precedence, then defaults.
//
// Every flag --some-name has an environment variable DELIVERYSTAT_SOME_NAME and
// a file key some-name. In the file, keys may be nested at any hyphen:
//
//	kafka:
//	  brokers: [kafka-0:9092, kafka-1:9092]
//	  tls: {ca-file: /etc/kafka/ca.pem}
//	stuck-after: 45m
//
// A client.properties file ([ClientFile]) ranks below these, and above the defaults.
//
// One file can serve all commands: keys of other commands are accepted. An unknown key or flag is
// an error. An unknown DELIVERYSTAT_ variable is only a warning, because Kubernetes injects some
// into every container of a namespace. An empty variable counts as unset.
//
// All errors of one invocation are reported together, one line each, as a [UsageError]. The
// content of a credential file never appears in logs, errors, JSON or YAML: see [Secret].
//
// The option structs hold the flags that commands share, and build the configuration of other
// packages from them.
//
// # Certificates and tokens
//
//   - As in Java, a broker certificate without DNS names is verified by common name, unless a CA restricts DNS names.
//     This requires such a certificate on the bootstrap broker at startup, and all brokers must advertise host names.
//   - A JDK's cacerts works as a truststore, with any password from JDK 18 on.
//   - A process shares one OAuth token among its connections. It renews the token after 80% of its lifetime or five
//     minutes, and keeps it until it expires if that fails. Without expires_in or an exp claim, the lifetime is one
//     minute.
package config

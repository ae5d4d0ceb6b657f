package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/config/clientprops"
	"deliverystat/internal/tlsconfig"
	"deliverystat/kafka"
)

// Kafka are the flags for the connection to the brokers. All commands that talk to Kafka have
// these flags.
type Kafka struct {
	ClientFile

	KafkaBrokers                 []string `help:"Bootstrap brokers, comma-separated (required, unless --kafka-config-file has the brokers)." placeholder:"HOST:PORT" group:"Kafka connection"`
	KafkaTLSEnable               bool     `name:"kafka-tls-enable" help:"Enable TLS with the system's CA certificates." group:"Kafka connection"`
	KafkaTLSCAFile               string   `name:"kafka-tls-ca-file" help:"CA certificates to verify the brokers with (PEM, PKCS#12 or JKS); enables TLS." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSCAPasswordFile       string   `name:"kafka-tls-ca-password-file" help:"File whose first line is the password of --kafka-tls-ca-file." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSCertFile             string   `name:"kafka-tls-cert-file" help:"Client certificate for mutual TLS (PEM); enables TLS." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSKeyFile              string   `name:"kafka-tls-key-file" help:"Private key of the client certificate (PEM)." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSKeystoreFile         string   `name:"kafka-tls-keystore-file" help:"Client certificate and key in one file (PKCS#12, JKS or PEM); enables TLS." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSKeystorePasswordFile string   `name:"kafka-tls-keystore-password-file" help:"File whose first line is the keystore's password." placeholder:"FILE" group:"Kafka connection"`
	KafkaTLSKeyPasswordFile      string   `name:"kafka-tls-key-password-file" help:"File whose first line is the password of an encrypted key (default: the keystore's password)." placeholder:"FILE" group:"Kafka connection"`
	KafkaSASLMechanism           string   `name:"kafka-sasl-mechanism" help:"SASL mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI or AWS_MSK_IAM; empty disables SASL." oneof:",PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI,AWS_MSK_IAM" placeholder:"NAME" group:"Kafka connection"`
	KafkaSASLUser                string   `name:"kafka-sasl-user" help:"SASL user name, Kerberos principal, or the OAuth client ID with --kafka-sasl-token-url." placeholder:"NAME" group:"Kafka connection"`
	KafkaSASLPasswordFile        string   `name:"kafka-sasl-password-file" help:"File whose first line is the SASL password or the OAuth client secret." placeholder:"FILE" group:"Kafka connection"`
	KafkaSASLTokenFile           string   `name:"kafka-sasl-token-file" help:"OAUTHBEARER: file whose first line is the token; reloaded for each authentication." placeholder:"FILE" group:"Kafka connection"`
	KafkaSASLTokenURL            string   `name:"kafka-sasl-token-url" help:"OAUTHBEARER: token endpoint for the OAuth client credentials grant." placeholder:"URL" group:"Kafka connection"`
	KafkaSASLTokenCAFile         string   `name:"kafka-sasl-token-ca-file" help:"OAUTHBEARER: CA certificates to verify the token endpoint with." placeholder:"FILE" group:"Kafka connection"`
	KafkaSASLScopes              []string `name:"kafka-sasl-scopes" help:"OAUTHBEARER: OAuth scopes to request, comma-separated." placeholder:"SCOPE" group:"Kafka connection"`
	KafkaSASLAudience            string   `name:"kafka-sasl-audience" help:"OAUTHBEARER: audience to request, if the issuer needs one." placeholder:"NAME" group:"Kafka connection"`
	KafkaSASLExtensions          []string `name:"kafka-sasl-extensions" help:"OAUTHBEARER: SASL extensions, comma-separated, such as logicalCluster=lkc-1." placeholder:"NAME=VALUE" group:"Kafka connection"`
	KafkaKerberosKeytabFile      string   `help:"GSSAPI: keytab. Without a keytab or a password, the ticket cache of kinit is used." placeholder:"FILE" group:"Kafka connection"`
	KafkaKerberosConfigFile      string   `help:"GSSAPI: Kerberos configuration, if not $KRB5_CONFIG or /etc/krb5.conf." placeholder:"FILE" group:"Kafka connection"`
	KafkaKerberosServiceName     string   `help:"GSSAPI: first part of the brokers' principal." default:"kafka" group:"Kafka connection"`
	KafkaAWSRegion               string   `name:"kafka-aws-region" help:"AWS_MSK_IAM: region of the cluster, if the brokers' names contain no region." placeholder:"NAME" group:"Kafka connection"`
	KafkaAWSRoleARN              string   `name:"kafka-aws-role-arn" help:"AWS_MSK_IAM: role to assume." placeholder:"ARN" group:"Kafka connection"`
	KafkaCompression             string   `help:"Compression of all records written: lz4, none, gzip, snappy or zstd." default:"lz4" oneof:"lz4,none,gzip,snappy,zstd" group:"Kafka connection"`
	KafkaRack                    string   `help:"Rack or zone of this process, to consume from the nearest broker." placeholder:"NAME" group:"Kafka connection"`
}

// Check implements [Checker].
func (k *Kafka) Check(problems *Problems) {
	if k.client.report(problems, func(p clientprops.Problem) bool { return !ofRegistry(p) }) {
		return // the flags lack what the file failed to provide
	}
	if len(k.KafkaBrokers) == 0 {
		problems.Add("kafka-brokers", "required: give at least one broker as host:port%s",
			cmp.Or(k.orInFile("bootstrap.servers"), ", or name a configuration file that has it with --config or DELIVERYSTAT_CONFIG"))
	}
	for _, broker := range k.KafkaBrokers {
		if host, port, err := net.SplitHostPort(broker); err != nil || host == "" || port == "" {
			problems.Add("kafka-brokers", "want host:port, got %q", broker)
		}
	}
	k.client.checkTLS(k.tlsFlags(), problems)
	k.checkLogin(problems)
	trial := *k
	trial.client = k.client.trial()
	_, err := trial.Client("", kafka.Murmur2, slog.New(slog.DiscardHandler))
	problems.AddEach(err)
}

// orInFile names the property that would do in place of a missing flag.
func (k *Kafka) orInFile(property string) string {
	if k.KafkaConfigFile == "" {
		return ""
	}
	return " (or set " + property + " in " + k.KafkaConfigFile + ")"
}

// Client builds the configuration of all Kafka clients. An error has one line for each flag
// whose file is unusable. The clients share one token.
//
// CA certificates, tokens, client secrets, client certificates and SCRAM passwords are reloaded for
// each connection. PLAIN passwords are reloaded for each new client, and some clients live as long
// as the process. While a file is broken, logger gets a warning and the previous value stays in use.
func (k *Kafka) Client(id string, hasher kafka.Hasher, logger *slog.Logger) (kafka.ClientConfig, error) {
	client := kafka.ClientConfig{Brokers: k.KafkaBrokers, ClientID: id, Hasher: hasher, Compression: kafka.Compression(k.KafkaCompression), Rack: k.KafkaRack}
	client.PropertiesFile = k.KafkaConfigFile
	transport, noTransport := k.transport(logger)
	login, noLogin := k.login(logger)
	if err := errors.Join(noTransport, noLogin); err != nil {
		return client, err
	}
	var commonNames atomic.Bool
	client.Adapt = func(err error) bool { return tlsconfig.LacksDNSNames(err) && !commonNames.Swap(true) }
	connectionTLS := func() *tls.Config {
		config := transport()
		if commonNames.Load() {
			tlsconfig.AcceptCommonName(config)
		}
		return config
	}
	hosts := kafka.NewHosts(k.KafkaBrokers, logger)
	client.Tune = func(c *sarama.Config) {
		dialer := kafka.DialerOf(c)
		dialer.Hosts = hosts
		if transport != nil {
			dialer.TLS = connectionTLS
		}
		dialer.Install(c)
		login(c)
	}
	return client, nil
}

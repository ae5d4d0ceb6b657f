package archive

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"deliverystat/operations/exit"
)

// login finds credentials in the standard order: the environment, the files of the AWS CLI, then the role of
// the machine or pod. It also returns the access key ID. Temporary credentials are renewed.
//
// A profile that is named, or that configures credentials, is final: if it fails, the archive must
// not be written as another identity.
func login(ctx context.Context, s *S3, transport *http.Transport) (*credentials.Credentials, string, error) {
	id, secret := environmentKey()
	if (id == "") != (secret == "") {
		return nil, "", exit.With(exit.Usage, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together"))
	}
	p := &s.profile
	if p.err != nil && (p.named || id == "") {
		return nil, "", exit.With(exit.Usage, p.err)
	}
	provider := roleProvider(os.Getenv)
	switch {
	case id != "":
		provider = &credentials.EnvAWS{}
	case p.hasCredentials():
		return p.login(ctx, s.Region, transport.TLSClientConfig)
	case p.named:
		return nil, "", exit.With(exit.Usage, fmt.Errorf("the AWS profile %s has no credentials: add them, or unset AWS_PROFILE to use the role of the machine or pod", p.name))
	}
	missing := errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or attach an IAM role to the machine or pod")
	if provider == nil {
		return nil, "", exit.With(exit.Usage, missing)
	}
	creds := credentials.New(provider)
	value, err := creds.GetWithContext(&credentials.CredContext{Client: &http.Client{Transport: transport}, Context: ctx})
	switch {
	case err != nil:
		return nil, "", exit.With(exit.Usage, fmt.Errorf("%w (%w)", missing, err))
	case value.AccessKeyID == "":
		return nil, "", exit.With(exit.Usage, missing)
	}
	return creds, value.AccessKeyID, nil
}

func environmentKey() (id, secret string) {
	return cmp.Or(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_ACCESS_KEY")), cmp.Or(os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SECRET_KEY"))
}

// roleProvider returns the provider of an IAM role's credentials, or nil if that lookup is disabled.
func roleProvider(getenv func(string) string) credentials.Provider {
	role := &credentials.IAM{}
	switch {
	case getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		role.Endpoint = getenv("AWS_ENDPOINT_URL_STS")
	case getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "", getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
	case getenv("AWS_EC2_METADATA_DISABLED") == "true":
		return nil
	default:
		role.Endpoint = getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT")
	}
	return role
}

// profile is a profile of the AWS CLI. The AWS SDK reads it, because minio-go knows neither its
// roles nor its region and endpoint. The zero value is no profile.
type profile struct {
	config.SharedConfig

	name                        string
	named                       bool // by AWS_PROFILE; otherwise it is the default one, which need not exist
	configFile, credentialsFile string
	err                         error
}

func readProfile() profile {
	home, _ := os.UserHomeDir() // without one, the default files are not found
	name := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"))
	p := profile{
		name: cmp.Or(name, "default"), named: name != "",
		configFile:      cmp.Or(os.Getenv("AWS_CONFIG_FILE"), filepath.Join(home, ".aws", "config")),
		credentialsFile: cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials")),
	}
	var err error
	p.SharedConfig, err = config.LoadSharedConfigProfile(context.Background(), p.name, func(o *config.LoadSharedConfigOptions) {
		o.ConfigFiles, o.CredentialsFiles = []string{p.configFile}, []string{p.credentialsFile}
	})
	absent, ok := errors.AsType[config.SharedConfigProfileNotExistError](err)
	switch isAbsent := ok && absent.Profile == p.name; {
	case isAbsent && p.named:
		p.err = fmt.Errorf("the AWS profile %s is in neither %s nor %s: fix or unset AWS_PROFILE", p.name, p.configFile, p.credentialsFile)
	case err != nil && !isAbsent:
		p.err = fmt.Errorf("reading the AWS profile %s: %w", p.name, err)
	case !p.hasCredentials():
		p.err = checkNamedFiles()
	}
	return p
}

// checkNamedFiles reports a file that a variable names but that cannot be read. The SDK treats it as empty.
func checkNamedFiles() error {
	for _, variable := range []string{"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE"} {
		if path := os.Getenv(variable); path != "" {
			if _, err := os.ReadFile(path); err != nil { //nolint:gosec // the user names the file
				return fmt.Errorf("reading %s: %w", variable, err)
			}
		}
	}
	return nil
}

// endpoint returns the profile's URL for S3, or "".
func (p *profile) endpoint() string {
	if p.IgnoreConfiguredEndpoints != nil && *p.IgnoreConfiguredEndpoints || strings.EqualFold(os.Getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), "true") {
		return ""
	}
	return cmp.Or(p.Services.ServiceValues["s3"]["endpoint_url"], p.BaseEndpoint)
}

func (p *profile) hasCredentials() bool {
	return cmp.Or(p.Credentials.AccessKeyID, p.RoleARN, p.CredentialProcess, p.LoginSession, p.SSOSessionName, p.SSOStartURL, p.SSOAccountID, p.SSORoleName) != ""
}

// login returns the profile's credentials and the ID of their key.
func (p *profile) login(ctx context.Context, region string, trust *tls.Config) (*credentials.Credentials, string, error) {
	failed := func(err error) (*credentials.Credentials, string, error) {
		return nil, "", exit.With(exit.Usage, fmt.Errorf("loading the credentials of the AWS profile %s: %w", p.name, err))
	}
	if p.MFASerial != "" {
		return failed(errors.New("mfa_serial needs a prompt: set the variables that aws configure export-credentials prints"))
	}
	client := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		if trust != nil {
			t.TLSClientConfig.RootCAs = trust.RootCAs
		}
	})
	loaded, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(p.name), config.WithHTTPClient(client),
		config.WithSharedConfigFiles([]string{p.configFile}), config.WithSharedCredentialsFiles([]string{p.credentialsFile}),
		config.WithRegion(cmp.Or(region, p.Region, "us-east-1")), // for STS
		config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = time.Minute }))
	if err != nil {
		return failed(err)
	}
	creds := credentials.New(&sdkProvider{loaded.Credentials})
	value, err := creds.GetWithContext(&credentials.CredContext{Context: ctx})
	if err != nil {
		return failed(err)
	}
	return creds, value.AccessKeyID, nil
}

// sdkProvider gives minio-go the credentials of the AWS SDK.
type sdkProvider struct{ cache aws.CredentialsProvider }

// RetrieveWithCredContext implements credentials.Provider.
func (p *sdkProvider) RetrieveWithCredContext(c *credentials.CredContext) (credentials.Value, error) {
	ctx := context.Background()
	if c != nil && c.Context != nil {
		ctx = c.Context
	}
	v, err := p.cache.Retrieve(ctx)
	return credentials.Value{AccessKeyID: v.AccessKeyID, SecretAccessKey: v.SecretAccessKey, SessionToken: v.SessionToken, SignerType: credentials.SignatureV4}, err
}

// Retrieve implements credentials.Provider.
func (p *sdkProvider) Retrieve() (credentials.Value, error) { return p.RetrieveWithCredContext(nil) }

// IsExpired implements credentials.Provider. The SDK caches and renews, so it is always asked.
func (*sdkProvider) IsExpired() bool { return true }

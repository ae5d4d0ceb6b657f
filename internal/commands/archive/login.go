package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"deliverystat/internal/base/exit"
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

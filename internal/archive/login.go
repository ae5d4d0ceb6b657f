package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"deliverystat/internal/exit"
)

// login finds credentials for S3 where all tools look for them: in the environment,
// in the files of the AWS command line, and at last in the role that the machine or
// the pod has. It returns the ID of the key too. Those that expire are renewed.
func login(ctx context.Context, client *http.Client) (*credentials.Credentials, string, error) {
	id, secret := firstOf(os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_ACCESS_KEY")), firstOf(os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SECRET_KEY"))
	if (id == "") != (secret == "") {
		return nil, "", exit.With(exit.Usage, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together"))
	}
	providers := []credentials.Provider{&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}}
	if role := ofRole(); role != nil {
		providers = append(providers, role)
	}
	var failed error
	for _, provider := range providers {
		creds := credentials.New(provider)
		value, err := creds.GetWithContext(&credentials.CredContext{Client: client, Context: ctx})
		if err == nil && value.AccessKeyID != "" {
			return creds, value.AccessKeyID, nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	err := errors.New("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or attach an IAM role to the machine or pod")
	if failed != nil {
		err = fmt.Errorf("%w (%w)", err, failed)
	}
	return nil, "", exit.With(exit.Usage, err)
}

// ofRole returns what asks for the credentials of a role, nil if nobody is to be
// asked.
func ofRole() credentials.Provider {
	role := &credentials.IAM{}
	switch {
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		role.Endpoint = os.Getenv("AWS_ENDPOINT_URL_STS")
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "", os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
	case os.Getenv("AWS_EC2_METADATA_DISABLED") == "true":
		return nil
	default:
		role.Endpoint = os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT")
	}
	return role
}

package archive

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"

	"deliverystat/internal/base/exit"
)

// explain adds advice to an S3 error. permission is the IAM action that the request needed.
func (b *bucket) explain(err error, permission string) error {
	advice := b.advice(err, permission)
	if advice == "" {
		return fmt.Errorf("sending a request to S3 at %s: %w", b.endpoint, err)
	}
	return exit.With(exit.Usage, fmt.Errorf("%s (%w)", advice, err))
}

func (b *bucket) advice(err error, permission string) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "the certificate of " + b.endpoint + " is signed by an unknown CA: set AWS_CA_BUNDLE to the CA certificate file"
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return b.endpoint + " does not use TLS: use http:// in --s3-endpoint"
	}
	// This is the body of a response of Go servers such as MinIO, and has no error code.
	if strings.Contains(err.Error(), "HTTP request to an HTTPS server") {
		return b.endpoint + " requires TLS: use https:// in --s3-endpoint"
	}
	response := minio.ToErrorResponse(err)
	switch response.Code {
	case minio.NoSuchBucket:
		return "the bucket " + b.name + " does not exist at " + b.endpoint + ": create it, or fix --to"
	case minio.AccessDenied, "Forbidden", "AllAccessDisabled":
		return fmt.Sprintf("the access key %s lacks the permission %s on the bucket %s", b.key, permission, b.name)
	case "InvalidAccessKeyId":
		return fmt.Sprintf("%s does not recognize the access key %s: check AWS_ACCESS_KEY_ID and --s3-endpoint", b.endpoint, b.key)
	case "SignatureDoesNotMatch":
		return "the secret does not match the access key " + b.key + ": check AWS_SECRET_ACCESS_KEY"
	case "ExpiredToken", "ExpiredTokenException", "InvalidToken", "TokenRefreshRequired":
		return "the credentials have expired: log in again, or renew AWS_SESSION_TOKEN together with its key"
	case "RequestTimeTooSkewed":
		return "the clock skew of this machine exceeds what S3 accepts: synchronize the clock"
	}
	switch {
	case response.Code == minio.AuthorizationHeaderMalformed, response.Code == minio.InvalidRegion, response.Code == "PermanentRedirect",
		response.StatusCode == http.StatusMovedPermanently, response.StatusCode == http.StatusTemporaryRedirect:
		region := cmp.Or(response.Region, "the region of the bucket")
		return "the bucket " + b.name + " is in another region: set AWS_REGION to " + region
	default:
		return ""
	}
}

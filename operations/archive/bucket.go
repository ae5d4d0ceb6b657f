package archive

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/minio/minio-go/v7"

	"deliverystat/internal/tlsconfig"
	"deliverystat/operations/exit"
)

// maxSinglePutBytes is S3's limit for a single upload, which cannot leave parts behind. Larger objects use
// multipart uploads.
const maxSinglePutBytes = 5 << 30

// S3 holds the connection settings for S3. [ReadS3] reads them from the standard AWS variables and files.
type S3 struct {
	Endpoint string // URL; empty for Amazon's own
	Region   string
	CAFile   string // CA certificates to trust in addition to the system's (PEM)
	// DualStack selects Amazon's IPv4 and IPv6 endpoints, which bypass an IPv4 VPC endpoint.
	DualStack bool

	profile profile
}

// ReadS3 returns the settings from endpoint, the environment and the AWS profile, in that order of precedence.
// [Open] reports a profile that cannot be read.
func ReadS3(endpoint string) S3 {
	p := readProfile()
	s := S3{
		Endpoint: cmp.Or(endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL")),
		Region:   cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		CAFile:   os.Getenv("AWS_CA_BUNDLE"),
		profile:  p,
	}
	// The default profile must not send other credentials to its server.
	if id, _ := environmentKey(); p.named || id == "" && p.hasCredentials() {
		// At Amazon the bucket's region is looked up: minio-go follows no redirect from a wrong one.
		if s.Endpoint == "" && p.endpoint() != "" {
			s.Endpoint, s.Region = p.endpoint(), cmp.Or(s.Region, p.Region)
		}
		s.CAFile = cmp.Or(s.CAFile, p.CustomCABundle)
		s.DualStack = p.UseDualStackEndpoint == aws.DualStackEndpointStateEnabled
	}
	if value := os.Getenv("AWS_USE_DUALSTACK_ENDPOINT"); value != "" {
		s.DualStack = strings.EqualFold(value, "true")
	}
	return s
}

// Check returns an error if the endpoint or the CA file is unusable.
func (s S3) Check() error {
	if _, err := s.host(); err != nil {
		return err
	}
	_, err := s.tls()
	return err
}

func (s S3) host() (*url.URL, error) {
	if s.Endpoint == "" {
		return &url.URL{Scheme: "https", Host: "s3.amazonaws.com"}, nil
	}
	u, err := url.Parse(s.Endpoint)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return nil, fmt.Errorf("want https://host or http://host:port, got %q", s.Endpoint)
	case strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
		return nil, fmt.Errorf("want a URL without a path, got %q: put the bucket in --to", s.Endpoint)
	}
	return u, nil
}

func (s S3) tls() (*tls.Config, error) {
	return tlsconfig.Client{CA: tlsconfig.File{Setting: "AWS_CA_BUNDLE", Path: s.CAFile}, KeepSystemCAs: true}.Config()
}

// bucket keeps objects in S3.
type bucket struct {
	client       *minio.Client
	name, prefix string
	endpoint     string
	key          string // ID of the access key, for messages
}

func newBucket(ctx context.Context, s S3, name, prefix string) (*bucket, error) {
	host, err := s.host()
	if err != nil {
		return nil, err
	}
	transport, err := minio.DefaultTransport(host.Scheme == "https")
	if err != nil {
		return nil, err
	}
	if s.CAFile != "" {
		if transport.TLSClientConfig, err = s.tls(); err != nil {
			return nil, err
		}
	}
	creds, key, err := login(ctx, &s, transport)
	if err != nil {
		return nil, err
	}
	if s.Region == "" && s.Endpoint != "" {
		s.Region = "us-east-1" // accepted by servers without regions; at Amazon the region is looked up
	}
	client, err := minio.New(host.Host, &minio.Options{
		Creds: creds, Secure: host.Scheme == "https", Transport: transport, Region: s.Region, MaxRetries: 5,
	})
	if err != nil {
		return nil, fmt.Errorf("setting up S3: %w", err)
	}
	client.SetS3EnableDualstack(s.DualStack || strings.Contains(host.Host, ".dualstack."))
	return &bucket{client, name, prefix, host.String(), key}, nil
}

// Name implements [Store].
func (b *bucket) Name(d Day) string { return "s3://" + b.name + "/" + b.prefix + pathOf(d) }

// Days implements [Store].
func (b *bucket) Days(ctx context.Context) (map[Day]time.Time, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the listing
	days := map[Day]time.Time{}
	for object := range b.client.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + dayPrefix, Recursive: true}) {
		if object.Err != nil {
			return nil, b.explain(object.Err, "s3:ListBucket")
		}
		folder, file, _ := strings.Cut(strings.TrimPrefix(object.Key, b.prefix), "/")
		if d, ok := dayOf(folder, file); ok {
			days[d] = object.LastModified
		}
	}
	return days, ctx.Err()
}

// Extent implements [Store].
func (b *bucket) Extent(ctx context.Context, d Day) (*Extent, error) {
	object, err := b.client.GetObject(ctx, b.name, b.prefix+pathOf(d), minio.GetObjectOptions{})
	if err != nil {
		return nil, b.explain(err, "s3:GetObject")
	}
	defer func() { _ = object.Close() }() // only read from
	info, err := object.Stat()
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil, nil //nolint:nilnil // no object, no extent
	}
	if err != nil {
		return nil, b.explain(err, "s3:GetObject")
	}
	return readExtent(object, info.Size)
}

// Create implements [Store]. An object is written to a temporary file first, since S3 asks for its size and
// checksum before the first byte.
func (b *bucket) Create(d Day) (Draft, error) {
	file, err := createDraft(os.TempDir(), d, 0o600) // all users share that folder
	return &upload{file, b, b.prefix + pathOf(d)}, err
}

// upload is a draft that is published by uploading it.
type upload struct {
	draftFile
	bucket *bucket
	to     string
}

// Publish implements [Draft].
func (u *upload) Publish(ctx context.Context) (int64, error) {
	size, err := u.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	_, err = u.bucket.client.PutObject(ctx, u.bucket.name, u.to, io.NewSectionReader(u.File, 0, size), size, minio.PutObjectOptions{
		ContentType: "application/vnd.apache.parquet", DisableMultipart: size <= maxSinglePutBytes,
		SendContentMd5: true, // Amazon requires a checksum for buckets with Object Lock
	})
	if err != nil {
		return 0, u.bucket.explain(err, "s3:PutObject")
	}
	return size, nil
}

// Open returns the archive in a target.
func Open(ctx context.Context, to Target, s S3) (Store, error) {
	if to.Bucket == "" {
		return newFolder(to.Folder)
	}
	return newBucket(ctx, s, to.Bucket, to.Prefix)
}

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
	if response.Code == minio.AuthorizationHeaderMalformed || response.Code == minio.InvalidRegion || response.Code == "PermanentRedirect" ||
		response.StatusCode == http.StatusMovedPermanently || response.StatusCode == http.StatusTemporaryRedirect {
		region := cmp.Or(response.Region, "the region of the bucket")
		return "the bucket " + b.name + " is in another region: set AWS_REGION to " + region
	}
	return ""
}

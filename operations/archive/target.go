package archive

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// Target is where an archive is: in a folder, or in a bucket.
type Target struct {
	Folder         string
	Bucket, Prefix string // the prefix ends with a slash, or is empty
}

// ParseTarget reads s3://bucket/prefix, or the path of a folder.
func ParseTarget(s string) (Target, error) {
	scheme, rest, isURL := strings.Cut(s, "://")
	switch scheme = strings.ToLower(scheme); {
	case s == "":
		return Target{}, fmt.Errorf("required: a directory, or s3://bucket/prefix")
	case isURL && scheme == "s3":
		return parseBucket(s, rest)
	case isURL && scheme == "file":
		if !strings.HasPrefix(rest, "/") {
			return Target{}, fmt.Errorf("%q names the host %s: use file:///%s, or the path alone", s, strings.SplitN(rest, "/", 2)[0], rest)
		}
		return Target{Folder: filepath.Clean(filepath.FromSlash(rest))}, nil
	case isURL && (scheme == "s3a" || scheme == "s3n"):
		return Target{}, fmt.Errorf("%q: use s3://%s", s, rest)
	case isURL && (scheme == "gs" || scheme == "gcs"):
		return Target{}, fmt.Errorf("%q: for Google Cloud Storage, use s3://%s with --s3-endpoint=https://storage.googleapis.com and an HMAC key", s, rest)
	case isURL && strings.HasPrefix(scheme, "http"):
		return Target{}, fmt.Errorf("%q: use s3://bucket/prefix, and set the server's URL with --s3-endpoint", s)
	case isURL:
		return Target{}, fmt.Errorf("%q: want a directory, or s3://bucket/prefix", s)
	case regexp.MustCompile(`(?i)^s3:/?[^/]`).MatchString(s):
		return Target{}, fmt.Errorf("%q: use s3://%s", s, strings.TrimLeft(s[3:], "/"))
	case runtime.GOOS != "windows" && regexp.MustCompile(`^[A-Za-z]:[\\/]`).MatchString(s):
		return Target{}, fmt.Errorf("%q is a Windows path: on this system it may be /mnt/%s/%s",
			s, strings.ToLower(s[:1]), strings.ReplaceAll(s[3:], `\`, "/"))
	}
	if home, err := os.UserHomeDir(); err == nil && (s == "~" || strings.HasPrefix(s, "~/")) { // shells do not expand it after "="
		s = home + s[1:]
	}
	return Target{Folder: filepath.Clean(s)}, nil
}

func parseBucket(s, rest string) (Target, error) {
	bucket, prefix, _ := strings.Cut(rest, "/")
	if err := s3utils.CheckValidBucketNameStrict(bucket); err != nil {
		return Target{}, fmt.Errorf("%q: %s is not a valid bucket name: %w", s, bucket, err)
	}
	if strings.ContainsAny(prefix, "\\?#") {
		return Target{}, fmt.Errorf("%q: a prefix cannot contain \\, ? or #", s)
	}
	// In S3, a/ and a// are different prefixes, and most tools do not show the second.
	var parts []string
	for part := range strings.SplitSeq(prefix, "/") {
		switch part {
		case "", ".":
		case "..":
			return Target{}, fmt.Errorf("%q: an S3 prefix cannot refer to a parent directory", s)
		default:
			parts = append(parts, part+"/")
		}
	}
	return Target{Bucket: bucket, Prefix: strings.Join(parts, "")}, nil
}

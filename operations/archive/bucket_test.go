package archive_test

import (
	"crypto/md5" //nolint:gosec // the checksum of the S3 protocol
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/operations/archive"
	"deliverystat/operations/exit"
)

// credentials sets those of the environment, and keeps away all others.
func credentials(t *testing.T, id, secret string) {
	t.Helper()
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": id, "AWS_SECRET_ACCESS_KEY": secret, "AWS_ACCESS_KEY": "", "AWS_SECRET_KEY": "", "AWS_SESSION_TOKEN": "",
		"AWS_PROFILE": "", "AWS_CONFIG_FILE": "", "AWS_SHARED_CREDENTIALS_FILE": "", "HOME": t.TempDir(),
		"AWS_REGION": "", "AWS_DEFAULT_REGION": "", "AWS_ENDPOINT_URL": "", "AWS_ENDPOINT_URL_S3": "", "AWS_CA_BUNDLE": "",
		"AWS_WEB_IDENTITY_TOKEN_FILE": "", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "", "AWS_CONTAINER_CREDENTIALS_FULL_URI": "",
		"AWS_DEFAULT_PROFILE": "", "AWS_USE_DUALSTACK_ENDPOINT": "", "AWS_EC2_METADATA_DISABLED": "true",
	} {
		t.Setenv(name, value)
	}
}

// inBucket makes a run write to a bucket.
func inBucket(t *testing.T, endpoint, to string) func(*archive.Archive) {
	t.Helper()
	target, err := archive.ParseTarget(to)
	require.NoError(t, err)
	return func(a *archive.Archive) {
		a.Store, err = archive.Open(t.Context(), target, archive.ReadS3(endpoint))
		require.NoError(t, err)
	}
}

// A bucket gets the same bytes as a folder.
func TestABucketHasTheSameObjects(t *testing.T) {
	credentials(t, "id", "secret")
	storage := s3mem.New()
	require.NoError(t, storage.CreateBucket("books"))
	server := httptest.NewServer(gofakes3.New(storage).Server())
	defer server.Close()
	l := newLog(t, 2)
	for _, day := range []string{"02", "03", "04", "05"} {
		l.produce(0, day+" 10:00", "a"+day, "DELIVERED")
	}
	folder := t.TempDir()
	_, err := l.run(folder, "06 12:00")
	require.NoError(t, err)
	want := files(t, folder)

	for _, now := range []string{"04 12:00", "06 12:00"} {
		_, err := l.run(t.TempDir(), now, inBucket(t, server.URL, "s3://books/eu//closed/"))
		require.NoError(t, err)
	}
	said, err := l.run(t.TempDir(), "06 12:00", inBucket(t, server.URL, "s3://books/eu/closed"))

	require.NoError(t, err)
	require.Equal(t, "nothing to do: the last complete day is 2026-11-05\n", said)
	require.Len(t, want, 4)
	for day, content := range want {
		object, err := storage.GetObject("books", "eu/closed/dt="+day+"/delivery-summaries.parquet", nil)
		require.NoError(t, err)
		got := make([]byte, object.Size)
		_, err = object.Contents.Read(got)
		require.NoError(t, err)
		require.Equal(t, content, string(got), day)
	}
}

// All users of a machine share the folder of temporary files.
func TestOnlyItsOwnerCanReadTheDraftOfAnUpload(t *testing.T) {
	credentials(t, "id", "secret")
	shared := t.TempDir()
	t.Setenv("TMPDIR", shared)
	defer syscall.Umask(syscall.Umask(0o022))
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	var run archive.Archive
	inBucket(t, server.URL, "s3://books")(&run)

	draft, err := run.Store.Create(0)

	require.NoError(t, err)
	defer draft.Discard()
	staged, err := os.ReadDir(shared)
	require.NoError(t, err)
	require.Len(t, staged, 1)
	info, err := staged[0].Info()
	require.NoError(t, err)
	require.Equal(t, "-rw-------", info.Mode().String())
}

// Amazon rejects an upload without a checksum if the bucket has a default Object Lock retention.
func TestAnUploadCarriesItsChecksum(t *testing.T) {
	credentials(t, "id", "secret")
	sums := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			sums <- r.Header.Get("Content-MD5")
			return
		}
		_, _ = fmt.Fprint(w, `<ListBucketResult><Name>books</Name></ListBucketResult>`)
	}))
	defer server.Close()
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	folder := t.TempDir()
	_, err := l.run(folder, "03 12:00")
	require.NoError(t, err)
	want := md5.Sum([]byte(files(t, folder)["2026-11-02"])) //nolint:gosec // the checksum of the S3 protocol

	_, err = l.run(t.TempDir(), "03 12:00", inBucket(t, server.URL, "s3://books"))

	require.NoError(t, err)
	require.Equal(t, base64.StdEncoding.EncodeToString(want[:]), <-sums)
}

// Each common mistake is reported with its fix.
func TestBucketErrorsNameTheFix(t *testing.T) {
	testtier.Slow(t)
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	for _, test := range []struct {
		status     int
		code, text string
	}{
		{404, "NoSuchBucket", "the bucket books does not exist at http://127.0.0.1:PORT: create it, or fix --to"},
		{403, "AccessDenied", "the access key id lacks the permission s3:ListBucket on the bucket books"},
		{403, "InvalidAccessKeyId", "http://127.0.0.1:PORT does not recognize the access key id: check AWS_ACCESS_KEY_ID and --s3-endpoint"},
		{403, "SignatureDoesNotMatch", "the secret does not match the access key id: check AWS_SECRET_ACCESS_KEY"},
		{400, "ExpiredToken", "the credentials have expired: log in again, or renew AWS_SESSION_TOKEN together with its key"},
		{400, "AuthorizationHeaderMalformed", "the bucket books is in another region: set AWS_REGION to eu-central-1"},
		{301, "PermanentRedirect", "the bucket books is in another region: set AWS_REGION to eu-central-1"},
		{403, "RequestTimeTooSkewed", "the clock skew of this machine exceeds what S3 accepts: synchronize the clock"},
	} {
		t.Run(test.code, func(t *testing.T) {
			credentials(t, "id", "secret")
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/xml")
				w.WriteHeader(test.status)
				_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>of the server</Message><Region>eu-central-1</Region></Error>", test.code)
			}))
			defer server.Close()

			_, err := l.run(t.TempDir(), "03 12:00", inBucket(t, server.URL, "s3://books"))

			require.ErrorContains(t, err, strings.ReplaceAll(test.text, "127.0.0.1:PORT", server.Listener.Addr().String()))
			require.Equal(t, exit.Usage, exit.Code(err))
		})
	}
}

func TestEndpointErrorsNameTheFix(t *testing.T) {
	testtier.Slow(t)
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
	secure, plain := httptest.NewTLSServer(http.NotFoundHandler()), httptest.NewServer(http.NotFoundHandler())
	defer secure.Close()
	defer plain.Close()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	for _, test := range []struct {
		endpoint, text string
		code           int
	}{
		{secure.URL, "is signed by an unknown CA: set AWS_CA_BUNDLE to the CA certificate file", exit.Usage},
		{strings.Replace(secure.URL, "https", "http", 1), "requires TLS: use https:// in --s3-endpoint", exit.Usage},
		{strings.Replace(plain.URL, "http", "https", 1), "does not use TLS: use http:// in --s3-endpoint", exit.Usage},
		{gone.URL, "sending a request to S3 at " + gone.URL, exit.Unreachable},
	} {
		t.Run(test.text, func(t *testing.T) {
			credentials(t, "id", "secret")
			_, err := l.run(t.TempDir(), "03 12:00", inBucket(t, test.endpoint, "s3://books"))
			require.ErrorContains(t, err, test.text)
			require.Equal(t, test.code, exit.Code(err))
		})
	}
}

func TestParseTarget(t *testing.T) {
	t.Setenv("HOME", "/home/me")
	for text, want := range map[string]archive.Target{
		"books":                   {Folder: "books"},
		"/data/books/":            {Folder: "/data/books"},
		"~/books":                 {Folder: "/home/me/books"},
		"file:///data/books":      {Folder: "/data/books"},
		"s3://books":              {Bucket: "books"},
		"S3://books/":             {Bucket: "books"},
		"s3://books/eu//closed/.": {Bucket: "books", Prefix: "eu/closed/"},
	} {
		got, err := archive.ParseTarget(text)
		require.NoError(t, err)
		require.Equal(t, filepath.FromSlash(want.Folder), got.Folder, text)
		require.Equal(t, want.Bucket+"/"+want.Prefix, got.Bucket+"/"+got.Prefix, text)
	}
	for text, want := range map[string]string{
		"":                         "required: a directory, or s3://bucket/prefix",
		"file://data/books":        "use file:///data/books, or the path alone",
		"s3:/books/eu":             "use s3://books/eu",
		"s3:books/eu":              "use s3://books/eu",
		"s3a://books/eu":           "use s3://books/eu",
		"s3://":                    "is not a valid bucket name",
		"s3://My_Books/eu":         "My_Books is not a valid bucket name",
		"s3://books/../eu":         "an S3 prefix cannot refer to a parent directory",
		`s3://books\eu`:            "is not a valid bucket name",
		"gs://books/eu":            "use s3://books/eu with --s3-endpoint=https://storage.googleapis.com",
		"https://books.example/eu": "set the server's URL with --s3-endpoint",
		"azure://books":            "want a directory, or s3://bucket/prefix",
		`C:\Users\me\books`:        "it may be /mnt/c/Users/me/books",
	} {
		_, err := archive.ParseTarget(text)
		require.ErrorContains(t, err, want, text)
	}
}

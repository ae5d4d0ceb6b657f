package archive_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/archive"
	"deliverystat/internal/exit"
)

// roles gives out credentials as Amazon's services for that do.
func roles(t *testing.T) *httptest.Server {
	t.Helper()
	expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/latest/api/token":
			_, _ = fmt.Fprint(w, "session")
		case r.URL.Path == "/latest/meta-data/iam/security-credentials/":
			_, _ = fmt.Fprint(w, "books")
		case strings.HasPrefix(r.URL.Path, "/latest/meta-data/"), r.URL.Path == "/container":
			key := map[bool]string{true: "of-container", false: "of-machine"}[r.URL.Path == "/container"]
			_, _ = fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"secret","Token":"token","Expiration":%q}`, key, expires)
		case r.FormValue("Action") == "AssumeRoleWithWebIdentity" && r.FormValue("WebIdentityToken") == "of the pod":
			_, _ = fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>`+
				`<AccessKeyId>of-pod</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken><Expiration>%s</Expiration>`+
				`</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, expires)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server
}

// Credentials are found where all tools for S3 look for them.
func TestCredentialsAreFoundAsUsual(t *testing.T) {
	l := newLog(t, 1)
	l.tell(0, "02 10:00", "a", "DELIVERED")
	role := roles(t)
	used := ""
	storage := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		used = regexp.MustCompile(`Credential=([^/]*)/`).FindStringSubmatch(r.Header.Get("Authorization"))[1]
		if r.Method == http.MethodGet {
			_, _ = fmt.Fprint(w, `<ListBucketResult><Name>books</Name></ListBucketResult>`)
		}
	}))
	defer storage.Close()
	dir := t.TempDir()
	file := func(name, content string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		return path
	}
	authority := file("authority.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: storage.Certificate().Raw})))
	for want, environment := range map[string]map[string]string{
		"of-environment": {"AWS_ACCESS_KEY_ID": "of-environment", "AWS_SECRET_ACCESS_KEY": "secret"},
		"of-profile": {
			"AWS_PROFILE":                 "books",
			"AWS_SHARED_CREDENTIALS_FILE": file("credentials", "[books]\naws_access_key_id = of-profile\naws_secret_access_key = secret\n"),
		},
		"of-pod":       {"AWS_WEB_IDENTITY_TOKEN_FILE": file("token", "of the pod"), "AWS_ROLE_ARN": "arn:aws:iam::1:role/books", "AWS_ENDPOINT_URL_STS": role.URL},
		"of-container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": role.URL + "/container"},
		"of-machine":   {"AWS_EC2_METADATA_DISABLED": "", "AWS_EC2_METADATA_SERVICE_ENDPOINT": role.URL},
	} {
		t.Run(want, func(t *testing.T) {
			credentials(t, "", "")
			t.Setenv("AWS_CA_BUNDLE", authority)
			for name, value := range environment {
				t.Setenv(name, value)
			}
			_, err := l.run(t.TempDir(), "03 12:00", inBucket(t, storage.URL, "s3://books"))
			require.NoError(t, err)
			require.Equal(t, want, used)
		})
	}
}

func TestMissingCredentialsAreNamed(t *testing.T) {
	for id, want := range map[string]string{
		"":   "no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or attach an IAM role to the machine or pod",
		"id": "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together",
	} {
		credentials(t, id, "")
		_, err := archive.Open(t.Context(), archive.Target{Bucket: "books"}, archive.S3{Endpoint: "http://127.0.0.1:1"})
		require.EqualError(t, err, want)
		require.Equal(t, exit.Usage, exit.Code(err))
	}
}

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

	"deliverystat/operations/archive"
	"deliverystat/operations/exit"
)

// roles is a fake of Amazon's credential services.
func roles(t *testing.T) *httptest.Server {
	t.Helper()
	expires := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/container":
			_, _ = fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"of-container","SecretAccessKey":"secret","Token":"token","Expiration":%q}`, expires)
		case r.FormValue("Action") == "AssumeRole" && strings.Contains(r.Header.Get("Authorization"), "Credential=of-source/"):
			_, _ = fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>of-role</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>`+
				`<SessionToken>token</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`, expires)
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

func TestCredentialsAreFoundAsUsual(t *testing.T) {
	l := newLog(t, 1)
	l.produce(0, "02 10:00", "a", "DELIVERED")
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
		"of-role": {
			"AWS_PROFILE": "books", "AWS_ENDPOINT_URL_STS": role.URL, "AWS_CONTAINER_CREDENTIALS_FULL_URI": role.URL + "/container",
			"AWS_CONFIG_FILE": file("config", assumesRole+"[profile source]\naws_access_key_id = of-source\naws_secret_access_key = secret\n"),
		},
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

const assumesRole = "[profile books]\nrole_arn = arn:aws:iam::111122223333:role/books\nsource_profile = source\n"

// useProfile names a profile, and writes the configuration file of the AWS CLI.
func useProfile(t *testing.T, name, config string) {
	t.Helper()
	credentials(t, "", "")
	path := filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(path, []byte(config), 0o600))
	t.Setenv("AWS_CONFIG_FILE", path)
	t.Setenv("AWS_PROFILE", name)
}

func TestAFailingProfileDoesNotFallBackToTheRoleOfThePod(t *testing.T) {
	role := roles(t)
	const denied = "[profile source]\naws_access_key_id = of-stranger\naws_secret_access_key = secret\n"
	for name, test := range map[string]struct{ profile, config, want string }{
		"a mistyped name":           {"boks", assumesRole + denied, "the AWS profile boks is in neither "},
		"no credentials":            {"books", "[profile books]\nregion = eu-central-1\n", "the AWS profile books has no credentials"},
		"half a key":                {"books", "[profile books]\naws_access_key_id = id\n", "the AWS profile books"},
		"a missing source profile":  {"books", assumesRole, "reading the AWS profile books: "},
		"a role that is denied":     {"books", assumesRole + denied, "loading the credentials of the AWS profile books: "},
		"a process that fails":      {"books", "[profile books]\ncredential_process = false\n", "loading the credentials of the AWS profile books: "},
		"MFA":                       {"books", assumesRole + "mfa_serial = phone\n" + denied, "mfa_serial needs a prompt"},
		"the default profile fails": {"", strings.Replace(assumesRole, "profile books", "default", 1) + denied, "loading the credentials of the AWS profile default: "},
	} {
		t.Run(name, func(t *testing.T) {
			useProfile(t, test.profile, test.config)
			t.Setenv("AWS_ENDPOINT_URL_STS", role.URL)
			t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL+"/container")

			_, err := archive.Open(t.Context(), archive.Target{Bucket: "books"}, archive.ReadS3(role.URL))

			require.ErrorContains(t, err, test.want)
			require.Equal(t, exit.Usage, exit.Code(err))
		})
	}
}

func TestAProfileGivesWhatTheEnvironmentDoesNot(t *testing.T) {
	const config = "[profile books]\nregion = auto\nendpoint_url = https://all.example\nca_bundle = ca.pem\nuse_dualstack_endpoint = true\n"
	read := func() []any {
		s := archive.ReadS3("")
		return []any{s.Endpoint, s.Region, s.CAFile, s.DualStack}
	}
	useProfile(t, "books", config)
	require.Equal(t, []any{"https://all.example", "auto", "ca.pem", true}, read())

	useProfile(t, "books", config+"services = own\n[services own]\ns3 =\n  endpoint_url = https://s3.example\n")
	require.Equal(t, []any{"https://s3.example", "auto", "ca.pem", true}, read())

	t.Setenv("AWS_ENDPOINT_URL", "https://variable.example")
	t.Setenv("AWS_REGION", "eu-central-1")
	t.Setenv("AWS_USE_DUALSTACK_ENDPOINT", "false")
	require.Equal(t, []any{"https://variable.example", "eu-central-1", "ca.pem", false}, read())

	useProfile(t, "books", "[profile books]\nregion = us-east-1\n")
	require.Equal(t, []any{"", "", "", false}, read(), "at Amazon, the bucket's region is looked up")

	useProfile(t, "", strings.Replace(config, "profile books", "default", 1)+"aws_access_key_id = id\naws_secret_access_key = secret\n")
	require.Equal(t, []any{"https://all.example", "auto", "ca.pem", true}, read())
	t.Setenv("AWS_ACCESS_KEY_ID", "other")
	require.Equal(t, []any{"", "", "", false}, read(), "the default profile is not in use")
}

func TestAMissingCredentialsFileDoesNotFallBackToTheRoleOfThePod(t *testing.T) {
	role := roles(t)
	credentials(t, "", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "mistyped"))
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL+"/container")
	_, err := archive.Open(t.Context(), archive.Target{Bucket: "books"}, archive.ReadS3(role.URL))
	require.ErrorContains(t, err, "reading AWS_SHARED_CREDENTIALS_FILE: ")
}

package oauth_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/oauth"
)

var brokers = []string{"b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com:9098"} // never dialed

// TestMain sends every request that is not for loopback to a proxy that rejects it.
func TestMain(m *testing.M) {
	proxy := httptest.NewServer(http.NotFoundHandler())
	defer proxy.Close()
	for name, value := range map[string]string{"HTTP_PROXY": proxy.URL, "HTTPS_PROXY": proxy.URL, "NO_PROXY": "localhost"} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	m.Run()
}

// isolate hides the machine's AWS identity, and points the SDK at a stand-in for STS. It returns
// the requests that the stand-in receives. All keys are made up.
func isolate(t *testing.T, profiles string) <-chan url.Values {
	t.Helper()
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	requests := make(chan url.Values, 10)
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		action := r.FormValue("Action")
		requests <- r.Form
		_, _ = fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>secret-of-ROLE</SecretAccessKey>
<SessionToken>session</SessionToken><Expiration>%[2]s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`, action, time.Now().Add(10*time.Minute).UTC().Format(time.RFC3339))
	}))
	t.Cleanup(sts.Close)
	config := filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(config, []byte(profiles), 0o600))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL) // the credential chain ignores AWS_ENDPOINT_URL
	t.Setenv("AWS_CONFIG_FILE", config)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", config+".none")
	return requests
}

func withKeys(t *testing.T) {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "USER")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret-of-USER")
}

// verify checks a token by AWS Signature Version 4, and returns its key ID and region.
func verify(t *testing.T, token string) string {
	t.Helper()
	raw, err := base64.RawURLEncoding.DecodeString(token)
	require.NoError(t, err)
	u, err := url.Parse(string(raw))
	require.NoError(t, err)
	query := u.Query()
	require.Equal(t, "kafka-cluster:Connect", query.Get("Action"))
	signature := query.Get("X-Amz-Signature")
	query.Del("X-Amz-Signature")
	query.Del("User-Agent")
	id, scope, _ := strings.Cut(query.Get("X-Amz-Credential"), "/")
	region := strings.Split(scope, "/")[1]
	require.Equal(t, "kafka."+region+".amazonaws.com", u.Host)
	request := fmt.Sprintf("GET\n/\n%s\nhost:%s\n\nhost\n%x", query.Encode(), u.Host, sha256.Sum256(nil))
	key := []byte("AWS4secret-of-" + id)
	for _, part := range []string{
		query.Get("X-Amz-Date")[:8], region, "kafka-cluster", "aws4_request",
		fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", query.Get("X-Amz-Date"), scope, sha256.Sum256([]byte(request))),
	} {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	require.Equal(t, hex.EncodeToString(key), signature)
	return id + " in " + region
}

func signedBy(t *testing.T, o oauth.MSKOptions) string {
	t.Helper()
	sign, err := oauth.NewMSKSigner(o)
	require.NoError(t, err)
	token, err := sign(t.Context())
	require.NoError(t, err)
	return verify(t, token.Value)
}

func TestTheRegionOfAToken(t *testing.T) {
	isolate(t, "")
	withKeys(t)
	_, err := oauth.NewMSKSigner(oauth.MSKOptions{Brokers: []string{"kafka.test:9098"}})
	require.ErrorContains(t, err, "set --kafka-aws-region")

	t.Setenv("AWS_REGION", "us-east-1")
	require.Equal(t, "USER in us-east-1", signedBy(t, oauth.MSKOptions{Brokers: []string{"kafka.test:9098"}}))
	require.Equal(t, "USER in eu-west-1", signedBy(t, oauth.MSKOptions{Brokers: brokers}))
	require.Equal(t, "USER in eu-north-1", signedBy(t, oauth.MSKOptions{Brokers: []string{"boot-a.c1.kafka-serverless.eu-north-1.amazonaws.com:9098"}}))
	require.Equal(t, "USER in ap-northeast-2", signedBy(t, oauth.MSKOptions{Brokers: brokers, Region: "ap-northeast-2"}))
}

func TestARoleIsAssumedOnceUnderAStableSessionName(t *testing.T) {
	const role = "arn:aws:iam::111122223333:role/reader"
	for name, prepare := range map[string]func(*testing.T) oauth.MSKOptions{
		"flag": func(t *testing.T) oauth.MSKOptions {
			withKeys(t)
			return oauth.MSKOptions{RoleARN: role}
		},
		"profile": func(*testing.T) oauth.MSKOptions { return oauth.MSKOptions{Profile: "reader"} },
		"service account": func(t *testing.T) oauth.MSKOptions {
			t.Setenv("AWS_ROLE_ARN", role)
			t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", os.Getenv("AWS_CONFIG_FILE")) // the stand-in takes any text
			return oauth.MSKOptions{}
		},
	} {
		t.Run(name, func(t *testing.T) {
			requests := isolate(t, "[profile me]\naws_access_key_id=USER\naws_secret_access_key=s\n[profile reader]\nsource_profile=me\nrole_arn="+role)
			o := prepare(t)
			o.Brokers = brokers
			sign, err := oauth.NewMSKSigner(o)
			require.NoError(t, err)
			require.Empty(t, requests)

			for range 2 {
				token, err := sign(t.Context())
				require.NoError(t, err)
				require.Equal(t, "ROLE in eu-west-1", verify(t, token.Value))
				require.Less(t, time.Until(token.Expiry), 10*time.Minute, "it ends with its credentials")
			}

			require.Len(t, requests, 1)
			request := <-requests
			require.Equal(t, []string{role, "deliverystat"}, []string{request.Get("RoleArn"), request.Get("RoleSessionName")})
		})
	}
}

func TestAMissingIdentityIsAnError(t *testing.T) {
	isolate(t, "")
	sign, err := oauth.NewMSKSigner(oauth.MSKOptions{Brokers: brokers})
	require.NoError(t, err)
	_, err = sign(t.Context())
	require.ErrorContains(t, err, "no AWS credentials")

	withKeys(t)
	_, err = oauth.NewMSKSigner(oauth.MSKOptions{Brokers: brokers, Profile: "mistyped"})
	require.ErrorContains(t, err, "mistyped")
}

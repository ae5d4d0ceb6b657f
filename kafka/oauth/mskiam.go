package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/aws/aws-msk-iam-sasl-signer-go/signer"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// Amazon MSK authenticates IAM identities with signed tokens over SASL/OAUTHBEARER. Sarama has no AWS_MSK_IAM
// mechanism, and Amazon's signer finds the same identity as the Java client.

// MSKOptions choose the identity. With none, it is that of the AWS SDK's default credential chain.
type MSKOptions struct {
	// Brokers reveal the region, unless Region is set. The last resort is the SDK's region.
	Brokers []string
	Region  string
	Profile string
	// RoleARN is a role to assume.
	RoleARN, SessionName, ExternalID, STSRegion string
}

const (
	// sessionName replaces the SDK's default, which contains the time. It is part of the principal,
	// and brokers reject a re-authentication as another principal.
	sessionName = "deliverystat"
	// renewCredentials is how long before their expiry temporary credentials are replaced.
	renewCredentials = 5 * time.Minute
)

var brokerRegion = regexp.MustCompile(`(?i)\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.com(?:\.cn)?\.?:\d+$`)

// NewMSKSigner reads the SDK's environment variables and files, and returns the function that signs tokens.
// It sends no request.
func NewMSKSigner(o MSKOptions) (Fetch, error) {
	for _, broker := range o.Brokers {
		if m := brokerRegion.FindStringSubmatch(broker); m != nil {
			o.Region = cmp.Or(o.Region, m[1])
		}
	}
	early := func(c *aws.CredentialsCacheOptions) { c.ExpiryWindow = renewCredentials }
	session := cmp.Or(o.SessionName, sessionName)
	sdk, err := config.LoadDefaultConfig(context.Background(),
		config.WithRegion(o.Region), config.WithSharedConfigProfile(o.Profile), config.WithCredentialsCacheOptions(early),
		config.WithAssumeRoleCredentialOptions(func(r *stscreds.AssumeRoleOptions) { r.RoleSessionName = cmp.Or(r.RoleSessionName, session) }),
		config.WithWebIdentityRoleCredentialOptions(func(r *stscreds.WebIdentityRoleOptions) { r.RoleSessionName = cmp.Or(r.RoleSessionName, session) }),
	)
	if err != nil {
		return nil, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	if sdk.Region == "" {
		return nil, errors.New("the brokers' names do not reveal the AWS region: set --kafka-aws-region or AWS_REGION")
	}
	provider := sdk.Credentials
	if o.RoleARN != "" {
		client := sts.NewFromConfig(sdk, func(s *sts.Options) { s.Region = cmp.Or(o.STSRegion, s.Region) })
		provider = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(client, o.RoleARN, func(r *stscreds.AssumeRoleOptions) {
			if r.RoleSessionName = session; o.ExternalID != "" {
				r.ExternalID = &o.ExternalID
			}
		}), early)
	}
	return func(ctx context.Context) (Token, error) {
		credentials, err := provider.Retrieve(ctx)
		if err != nil {
			return Token{}, fmt.Errorf("no AWS credentials (set AWS_PROFILE or AWS_ACCESS_KEY_ID, or attach an IAM role to the pod or machine): %w", err)
		}
		value, expiryMillis, err := signer.GenerateAuthTokenFromCredentialsProvider(ctx, sdk.Region,
			aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return credentials, nil }))
		if err != nil {
			return Token{}, err
		}
		token := Token{Value: value, Expiry: time.UnixMilli(expiryMillis)}
		if credentials.CanExpire && credentials.Expires.Before(token.Expiry) { // a signature ends with its credentials
			token.Expiry = credentials.Expires
		}
		return token, nil
	}, nil
}

package config

import (
	"testing"

	krb5config "github.com/jcmturner/gokrb5/v8/config"
	"github.com/stretchr/testify/require"
)

func TestKDCsAreLookedUpInDNSUnlessTheFileSaysOtherwise(t *testing.T) {
	for setting, want := range map[string]bool{
		"": true, "# dns_lookup_kdc = false": true, "dns_lookup_kdc = false": false, "dns_fallback = off": false, "dns_fallback = no\n dns_lookup_kdc = yes": true,
	} {
		parsed, err := krb5config.NewFromString(string(withMITDefaults([]byte("[libdefaults]\n default_realm = R\n " + setting + "\n[realms]\n R = {\n }"))))
		require.NoError(t, err, setting)
		require.Equal(t, want, parsed.LibDefaults.DNSLookupKDC, setting)
		require.Equal(t, "R", parsed.LibDefaults.DefaultRealm)
	}
}

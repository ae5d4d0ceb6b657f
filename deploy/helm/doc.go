// Package helm holds the Helm chart and example values. The script render generates the chart's
// copies of the rules and the dashboard, and deploy/manifests. These are committed, so that tests in
// cmd/deliverystat check the output against the binary, and .ci/chart against Kubernetes schemas.
// The chart takes the flags of serve by name, because a chart value per flag would duplicate the settings.
//
// # Sizes
//
// The sizes of the defaults and the examples follow from docs/how-to/size-a-deployment.md, which rests on these figures:
//
//   - Thirty days of endings at a million deliveries a day take 4.1 GiB for meals, and 7.0 GiB for parcels. The rest of
//     the allowance is for expired endings and a compaction.
//   - A delete that has only a key adds about 90 bytes to an ending. With reused IDs, the endings take no more space,
//     but a row grows by about 260 bytes for each earlier meal.
//   - Three million deliveries a day peak at about 1,000 events a second, and ten million at 3,500. So state decides
//     the sizes, not CPU. Each of four processors is sized for a third of the deliveries, because one may be down.
//   - The pod of million-parcels.yaml has room for verify, and survives a jump in event time that abandons all parcels.
//   - GOMEMLIMIT is 1,400 MiB in the default pod, and 90% of the limit in smaller pods and in jobs. A value in extraEnv
//     replaces both.
package helm

//go:generate ./render

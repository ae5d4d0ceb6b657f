// Package parceltest has parcels whose values are spread over their events, and compares their summaries with what
// happened to them. The suites service and upgrade share it.
package parceltest

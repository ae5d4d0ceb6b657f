package docs_test

import (
	"github.com/IBM/sarama"
	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/gokaclient"
)

// The Go names that the manual shows are stable, so this file must compile unchanged. The programs in the folder
// examples use the other stable names.
var (
	_ = []goka.Codec{new(codecs.EventCodec), new(codecs.SummaryCodec), new(codecs.NotificationCodec), new(codecs.TotalsCodec)}
	_ = []any{&codecs.Summary{}, &codecs.Notification{}, &codecs.Totals{}, &codecs.Decoder{}}

	_ func(scope string) string                                               = codecs.TotalKey
	_ func(map[string]string) (codecs.NamedAttributes, error)                 = codecs.NewNamedAttributes
	_ func(codecs.NamedAttributes, ...string) (codecs.NamedAttributes, error) = codecs.ClearNamedAttributes
	_ codecs.NamedAttributes                                                  = codecs.NativeEvent{}.Attributes

	_ func(*sarama.Config) []goka.EmitterOption                             = gokaclient.EmitterOptions
	_ func(*sarama.Config) []goka.ViewOption                                = gokaclient.ViewOptions
	_ func(*sarama.Config, *goka.TopicManagerConfig) []goka.ProcessorOption = gokaclient.ProcessorOptions
	_ func(*gokaclient.CountsView) (*gokaclient.Counts, error)              = (*gokaclient.CountsView).Counts
	_ error                                                                 = gokaclient.ErrIncomplete
)

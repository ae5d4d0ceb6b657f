package proposal

import (
	"slices"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/operations/setup/trial"
)

// Check examines what a given profile makes of a sample of whole deliveries.
type Check struct {
	sampler *sampler
}

// NewCheck returns a check without records. The profile reads their delivery IDs.
func NewCheck(profile *input.Profile) *Check {
	return &Check{newSampler(func([]*entry) *input.Profile { return profile })}
}

// Add is an [AddFunc].
func (c *Check) Add(record *samples.Record, reached int64) { c.sampler.add(record, reached) }

// NotesOnIDs returns a sentence for each sign that the delivery ID does not fit the events. severalParcels says that
// an ID has several parcels, whose scans would be mistaken for stray ones.
func (c *Check) NotesOnIDs(decoder *input.Decoder) (notes []string, severalParcels bool) {
	found := c.sample(&Source{}).checkIDs(decoder)
	return found.texts, found.severalParcels
}

// Notes returns a sentence for each sign that the delivery ID, the event time or the arrivals cannot be right.
func (c *Check) Notes(decoder *input.Decoder, settings *counting.Settings) []string {
	notes, _ := c.NotesOnIDs(decoder)
	counted := c.sample(&Source{}).review(decoder, settings)
	return slices.DeleteFunc(append(notes, counted.ConstantTimes(), counted.UndoneArrivals()), func(text string) bool { return text == "" })
}

// sample returns the sampled records, without their fields.
func (c *Check) sample(source *Source) *Sample {
	s := &Sample{origin: origin{now: source.Now, topics: source.Topics}}
	for _, e := range c.sampler.entries() {
		s.examined = append(s.examined, e.Record)
	}
	s.origin.share = c.sampler.share()
	return s
}

// review counts the sample.
func (s *Sample) review(decoder *input.Decoder, settings *counting.Settings) *trial.Review {
	counted := trial.NewReview(settings)
	s.decodeWith(decoder, func(_ *samples.Record, out *input.Decoded) bool {
		if out.Outcome == input.IsEvent {
			counted.Add(&out.Event)
		}
		return true
	})
	return counted
}

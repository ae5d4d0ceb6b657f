package feed_test

import (
	"cmp"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/health/feed"
	"deliverystat/internal/testtier"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
)

var seeds = flag.Int("seeds", 8, "simulated runs of eight weeks for each feed")

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// table is a recorder, and what it has written.
type table struct {
	recorder *feed.Recorder
	past     []model.Traffic
}

func newTable() *table { return &table{recorder: feed.NewRecorder(model.Feed{}, none)} }

func silent(f *model.Feed, at time.Time, calendar *model.Calendar) bool {
	return feed.MayHaveStopped(f, at) && feed.Judge(f, at, calendar).State == feed.Silent
}

func none(int64) int64 { return 0 }

func onePercent(faulty, events int64) bool { return faulty >= 3 && 100*faulty >= events }

// commit returns the feed as a reader sees it.
func (t *table) commit() *model.Feed {
	if t.recorder.PastDue() {
		t.past = slices.Clone(t.recorder.TakePast(math.MaxInt))
	}
	f := t.recorder.Checkpoint("orders", onePercent, 0)
	f.Past = t.past
	return &f
}

// send adds n events with a record timestamp and an age.
func (t *table) send(at time.Time, age time.Duration, n int) {
	a, d := model.Traffic{Hour: at.Unix() / 3600}, input.Decoded{Event: model.Event{OccurredAt: at.Add(-age).UnixNano()}}
	for range n {
		feed.Count(&a, at.UnixMilli(), &d, true)
	}
	t.recorder.Add(&a)
	start, late := feed.LateHour(&d.Event, at.UnixMilli())
	if late {
		t.recorder.Add(&model.Traffic{Hour: start, Late: int64(n)})
	}
}

type cluster struct {
	at     time.Time
	age    time.Duration
	events int
}

// world is eight weeks in Berlin that contain a change of daylight saving time, and three holidays.
type world struct {
	*rand.Rand
	start    time.Time
	holidays []int // days since the start
	peaks    float64
}

func newWorld(seed int) *world {
	w := &world{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
	change := []time.Time{time.Date(2026, 3, 29, 0, 0, 0, 0, timeparse.Zone("Europe/Berlin")), time.Date(2026, 10, 25, 0, 0, 0, 0, timeparse.Zone("Europe/Berlin"))}[seed%2]
	w.start, w.peaks = change.AddDate(0, 0, -7-w.IntN(42)), float64(seed/2%2)*3
	w.holidays = []int{3 + w.IntN(53), 3 + w.IntN(53), 3 + w.IntN(53)}
	return w
}

func (w *world) at(d int, hours float64) time.Time {
	return time.Date(w.start.Year(), w.start.Month(), w.start.Day()+d, 0, 0, int(hours*3600), 0, w.start.Location())
}

func (w *world) isWeekend(d int) bool { return (w.at(d, 12).Weekday()+1)%7 < 2 }

// afterSummerTime reports whether a day is in the two weeks that are compared with days of standard time.
func (w *world) afterSummerTime(d int) bool { return w.at(d, 12).IsDST() && !w.at(d-14, 12).IsDST() }

// calendar has the holidays, and the weekends if they are off.
func (w *world) calendar(weekends bool) *model.Calendar {
	first := time.Date(w.start.Year(), w.start.Month(), w.start.Day(), 0, 0, 0, 0, time.UTC)
	return model.NewCalendar(w.start.Location(), func(date time.Time) bool {
		return !slices.Contains(w.holidays, int(date.Sub(first)/day)) && (!weekends || (date.Weekday()+1)%7 >= 2)
	})
}

// random returns clusters at random times of a day, between two hours. The rate is that of the quietest hour.
func (w *world) random(d int, from, to, perMinute float64, size int) (all []cluster) {
	begin, end := w.at(d, from), w.at(d, to)
	for at := begin; ; {
		if at = at.Add(time.Duration(w.ExpFloat64() * float64(size) / perMinute / (1 + w.peaks) * float64(time.Minute))); !at.Before(end) {
			return all
		}
		hour := from + at.Sub(begin).Hours()
		if meal := math.Abs(hour-12) < 1 || math.Abs(hour-19) < 1.5; meal || w.Float64()*(1+w.peaks) < 1 {
			all = append(all, cluster{at.UTC(), time.Duration(w.IntN(5)) * time.Second, size})
		}
	}
}

// shop is open from about 07:00 to about 23:00.
func (w *world) shop(d int) []cluster {
	return w.random(d, 7+w.NormFloat64()/12, 23+w.NormFloat64()/12, 1, 3)
}

type simulatedFeed struct {
	name     string
	day      func(w *world, d int) []cluster
	weekends bool          // are days off in the working days; the holidays always are
	changes  int           // of the opening hours, each of which may warn once
	learning time.Duration // a silence that begins so soon after the first event may warn
	// dies returns the time from which nothing arrives on a day, and that from which the time to the warning counts.
	dies      func(w *world, d int) (stop, due time.Time)
	notBefore time.Duration
	within    time.Duration
}

func anyTime(w *world, d int) (stop, due time.Time) {
	at := w.at(d, 24*w.Float64())
	return at, at
}

func atNoon(w *world, d int) (stop, due time.Time)    { return w.at(d, 12), w.at(d, 12) }
func overnight(w *world, d int) (stop, due time.Time) { return w.at(d, 3), w.at(d, 7) }

func always(perMinute float64, size int) func(*world, int) []cluster {
	return func(w *world, d int) []cluster { return w.random(d, 0, 24, perMinute, size) }
}

func weekdays(w *world, d int) []cluster {
	if w.isWeekend(d) {
		return nil
	}
	return w.shop(d)
}

func simulatedFeeds() []simulatedFeed {
	const long = 130 * time.Minute
	batch := func(w *world, d int) (all []cluster) {
		at := w.at(d, 3.5+w.Float64()).UTC()
		for i := range 100 { // the oldest first
			all = append(all, cluster{at.Add(time.Duration(i) * 3 * time.Second), day * time.Duration(100-i) / 100, 3})
		}
		return all
	}
	delayed := func(w *world, d int) []cluster {
		all := w.random(d, 0, 24, 1, 3)
		for i := range all {
			all[i].age = time.Duration(w.Float64() * float64(6*time.Hour))
		}
		return all
	}
	uploads := func(w *world, d int) []cluster { // devices send the scans of the evening all night
		night := w.random(d, 0, 6.5, 1, 3)
		for i := range night {
			night[i].age = night[i].at.Sub(w.at(d-1, 18+4*w.Float64()))
		}
		return append(night, w.shop(d)...)
	}
	// changing has one kind of opening hours for four weeks, and another from then on.
	changing := func(before, after func(*world, int) []cluster) func(*world, int) []cluster {
		return func(w *world, d int) []cluster {
			if d < 28 {
				return before(w, d)
			}
			return after(w, d)
		}
	}
	hours := func(from, to, perMinute float64) func(*world, int) []cluster {
		return func(w *world, d int) []cluster {
			return w.random(d, from+w.NormFloat64()/12, to+w.NormFloat64()/12, perMinute, 3)
		}
	}
	shorterOnWeekdays := func(w *world, d int) []cluster {
		if w.isWeekend(d) {
			return w.shop(d)
		}
		return hours(7, 20, 1)(w, d)
	}
	return []simulatedFeed{
		{name: "begins to close at night", day: changing(always(5, 3), hours(7, 23, 5)), changes: 1, dies: atNoon, within: long},
		{name: "begins to open later", day: changing(hours(7, 23, 3), hours(10, 23, 3)), changes: 1, dies: atNoon, within: long},
		{name: "begins to close earlier on weekdays", day: changing((*world).shop, shorterOnWeekdays), changes: 1, dies: atNoon, within: long},
		{name: "begins to close at weekends", day: changing((*world).shop, weekdays), changes: 1, dies: atNoon, within: long},
		{name: "ten a minute", day: always(10, 3), dies: anyTime, within: 30 * time.Minute},
		{name: "one a minute", day: always(1, 3), dies: anyTime, within: long},
		{name: "closed at night, dies at noon", day: (*world).shop, dies: atNoon, within: long},
		{name: "closed at night, does not start", day: (*world).shop, dies: overnight, within: long},
		{name: "closed at weekends", day: weekdays, learning: week + 3*time.Hour, dies: atNoon, within: long},
		{name: "closed on days off", day: weekdays, weekends: true, dies: overnight, within: long},
		{name: "nightly batch", day: batch, dies: func(w *world, d int) (stop, due time.Time) { return w.at(d, 0), w.at(d, 4) }, notBefore: 2 * time.Hour, within: 5 * time.Hour},
		{name: "five a day", day: always(5.0/1440, 3), dies: anyTime, notBefore: 3 * day, within: 3 * week},
		{name: "five a day, singly", day: always(5.0/1440, 1), dies: anyTime, notBefore: 3 * day, within: 2 * week},
		{name: "delayed by up to six hours", day: delayed, dies: anyTime, within: long},
		{name: "old events at night", day: uploads, dies: atNoon, within: long},
	}
}

// run returns the false warnings of eight weeks, and how long it would have taken to notice the death of the feed on each day.
func (s *simulatedFeed) run(w *world) (wrong []time.Time, delays, afterSummerTime []time.Duration) {
	t, calendar := newTable(), w.calendar(s.weekends)
	if s.notBefore >= day {
		w.peaks = 0 // the rate is that of the whole day
	}
	var first, newest, judged time.Time
	warned := false
	for d := range 56 {
		if slices.Contains(w.holidays, d) {
			continue
		}
		stop, due := s.dies(w, d)
		clusters := s.day(w, d)
		// A holiday delays the warning by its length.
		measure := !first.IsZero() && stop.Sub(first) >= max(3*day, s.learning) && len(clusters) > 0 && !slices.Contains(w.holidays, d+1) && (s.notBefore >= day || !slices.Contains(w.holidays, d-1))
		for _, c := range clusters {
			if measure && c.at.After(stop) {
				delay := timeToWarn(t.commit(), due, calendar)
				if measure = false; w.afterSummerTime(d) && stop != due {
					afterSummerTime = append(afterSummerTime, delay)
				} else {
					delays = append(delays, delay)
				}
			}
			// A silence only gets more unusual, so it is enough to look at its end.
			if first = cmp.Or(first, c.at); c.at.Sub(newest) > 20*time.Minute && c.at.Sub(judged) > 5*time.Minute {
				silentNow := silent(t.commit(), c.at, calendar)
				if silentNow && !warned && newest.Sub(first) >= s.learning {
					wrong = append(wrong, c.at.In(w.start.Location()))
				}
				warned, judged = silentNow, c.at
			} else if c.age < time.Minute {
				warned = false
			}
			if t.send(c.at, c.age, c.events); c.at.Add(-c.age).After(newest) {
				newest = c.at.Add(-c.age)
			}
		}
	}
	return wrong, delays, afterSummerTime
}

// timeToWarn returns how long after a time a feed is reported, to the minute.
func timeToWarn(f *model.Feed, from time.Time, calendar *model.Calendar) time.Duration {
	early, late := -day, 4*week
	for late-early > time.Minute {
		if middle := ((early + late) / 2).Truncate(time.Minute); silent(f, from.Add(middle), calendar) {
			late = middle
		} else {
			early = middle
		}
	}
	return late
}

func quantile(all []time.Duration, q float64) time.Duration {
	if slices.Sort(all); len(all) == 0 {
		return 0
	}
	return all[int(q*float64(len(all)-1))]
}

// The times in docs/troubleshooting/a-feed-has-stopped.md are rounded from those of -v -seeds=200.
func TestADeadFeedIsNoticedInTimeAndAHealthyOneRaisesNothing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, s := range simulatedFeeds() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var wrong []time.Time
			var delays, afterSummerTime []time.Duration
			for seed := range *seeds {
				w, d, a := s.run(newWorld(seed))
				w = w[min(len(w), s.changes):]
				wrong, delays, afterSummerTime = append(wrong, w...), append(delays, d...), append(afterSummerTime, a...)
			}
			years := float64(*seeds) * 56 / 365
			t.Logf(s.name+": %d false warnings in %.0f years; of %d deaths, 5%% were noticed within %v, half within %v, 95%% within %v; 95%% after the change to summer time within %v",
				len(wrong), years, len(delays), quantile(delays, 0.05), quantile(delays, 0.5), quantile(delays, 0.95), quantile(afterSummerTime, 0.95))
			require.LessOrEqual(t, float64(len(wrong)), years/3, wrong)
			require.Greater(t, len(delays), 10**seeds)
			require.LessOrEqual(t, quantile(delays, 0.95), s.within)
			require.LessOrEqual(t, quantile(afterSummerTime, 0.95), s.within+time.Hour)
			if s.notBefore > 0 {
				require.GreaterOrEqual(t, quantile(delays, 0.05), s.notBefore)
			}
		})
	}
}

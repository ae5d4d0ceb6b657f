package companytest

import "time"

// Refunded is a status of the database that no event reports, and that no lifecycle lists.
const Refunded = "REFUNDED"

// Habits are what a real business does besides moving one delivery at a time. Each is a share of the deliveries.
type Habits struct {
	// Lockers get their deliveries every two hours, and a courier closes all deliveries of a locker at one time.
	Lockers float64
	// Trucks reach the depot every eight hours, and all parcels of a truck are scanned within scanLength.
	Trucks float64
	// Unpaid deliveries never leave their first status. At 03:00, one statement cancels them, without events.
	Unpaid float64
	// Refunds give a successful delivery the status Refunded within a day, without an event.
	Refunds float64
	// Deleted deliveries never leave their first status. Their rows are deleted within an hour, without an event.
	Deleted float64
}

// The timetable of the habits. Lockers and trucks are counted from midnight.
const (
	lockerInterval   = 2 * time.Hour
	secondLockerLag  = 7 * time.Minute
	truckInterval    = 8 * time.Hour
	scanLength       = 3 * time.Minute
	NightlyStatement = 3 * time.Hour
)

// follows draws nothing for a share of 0, so that a habit changes no simulation that lacks the habit.
func (w *World) follows(share float64) bool { return share > 0 && w.happens(share) }

// nextVisit returns the next time of a timetable that begins at midnight.
func (w *World) nextVisit(after time.Time, interval time.Duration) time.Time {
	midnight := w.timeOn(after, 0)
	return midnight.Add(after.Sub(midnight).Truncate(interval) + interval)
}

// batched returns the time of a step that may have to wait for a locker's courier or for a truck.
func (w *World) batched(status string, at time.Time) time.Time {
	switch {
	case status == w.Terminal[0] && w.follows(w.Options.Lockers):
		return w.nextVisit(at, lockerInterval).Add(time.Duration(w.random.IntN(2)) * secondLockerLag)
	case status == w.unloaded && w.follows(w.Options.Trucks):
		return w.nextVisit(at, truckInterval).Add(Between(w.random, 0, scanLength))
	}
	return at
}

// endSilently applies the habits that send no event. It returns the steps that have events.
func (w *World) endSilently(d *Delivery) (sent Journey) {
	first, last := d.Steps[0], d.Steps[len(d.Steps)-1]
	sent = d.Steps
	switch {
	case w.follows(w.Options.Unpaid):
		sent = Journey{first}
		d.Steps = Journey{first, {w.Terminal[2], w.timeOn(first.At.AddDate(0, 0, 1), NightlyStatement)}}
	case w.follows(w.Options.Deleted):
		sent = Journey{first}
		d.Steps, d.DeletedAt = sent, first.At.Add(Between(w.random, time.Minute, time.Hour))
	case last.Status == w.Terminal[0] && w.follows(w.Options.Refunds):
		d.Steps = append(d.Steps, Step{Refunded, last.At.Add(Between(w.random, time.Hour, 24*time.Hour))})
	}
	return sent
}

package desk

// maxMigratedNotes keeps one transaction of the migration far below its timeout.
const maxMigratedNotes = 2_000

// MigrateNotes returns records for some of the notes that exist only inside a stored claim; none once all have one.
// The claims stay as they are.
func (s *State) MigrateNotes() (records []Record) {
	for id, t := range s.Claims {
		if len(records) >= maxMigratedNotes {
			break
		}
		if t.Note != "" || t.Previous != nil {
			records = s.appendNewNotes(records, id, s.Handling(id).Notes)
		}
	}
	return records
}

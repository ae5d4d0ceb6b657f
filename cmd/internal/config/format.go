package config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Format are the flags that describe the input and its statuses.
type Format struct {
	EventsFormat string `help:"Accepted event format: auto, native, debezium-outbox, debezium-change or cloudevents." default:"auto" group:"Event format"`
	Profile      string `help:"Profile that maps field names and statuses: a YAML file, or one of ${profiles}." default:"built-in" placeholder:"FILE|NAME" group:"Event format"`

	profiles *sync.Map // name → func() (*input.Profile, error); copies of a checked Format share it
	samples  bool      // see ReadSamples
}

// Check implements [Checker].
func (f *Format) Check(problems *Problems) {
	if _, err := f.read(); err != nil {
		for line := range strings.Lines(err.Error()) {
			problems.AddLine("--profile: %s", line)
		}
	}
	_, err := f.checked().NewDecoder(f.EventsFormat)
	problems.AddError("events-format", err)
}

// CheckSimulated reports a problem if the profile would misread simulated events, which have the native
// format and the built-in statuses.
func (f *Format) CheckSimulated(problems *Problems) {
	if p := f.checked(); p.Maps() || !sameStatuses(p.Lifecycle(), model.BuiltinLifecycle()) {
		problems.Add("profile", "%s cannot read simulated events, which use the native format and the built-in statuses", f.Profile)
	}
}

func sameStatuses(a, b *model.Lifecycle) bool {
	if a.Len() != b.Len() {
		return false
	}
	for i := range a.Len() {
		if s := model.Status(i); a.Name(s) != b.Name(s) || a.Terminal(s) != b.Terminal(s) {
			return false
		}
	}
	return true
}

// ProfileNamed returns a profile that the settings name; "" stands for that of --profile, whose statuses all others may use.
// Each profile is read once, so that a pipe works, and all parts of the process have the same version of a file.
func (f *Format) ProfileNamed(name string) (*input.Profile, error) {
	if f.profiles == nil {
		f.profiles = &sync.Map{}
	}
	name = cmp.Or(name, f.Profile)
	read, known := f.profiles.Load(name)
	if !known {
		read, _ = f.profiles.LoadOrStore(name, sync.OnceValues(func() (*input.Profile, error) {
			if name == f.Profile {
				return readProfile(name, input.ParseProfile)
			}
			return readProfile(name, func(text []byte) (*input.Profile, error) { return input.ParseSourceProfile(text, f.Lifecycle()) })
		}))
	}
	return read.(func() (*input.Profile, error))()
}

func (f *Format) read() (*input.Profile, error) { return f.ProfileNamed(f.Profile) }

// checked returns the profile, or the built-in one in place of one that Check reports as unreadable.
func (f *Format) checked() *input.Profile {
	p, err := f.read()
	if err != nil {
		p, _ = input.BuiltinProfile(input.BuiltinProfileName)
	}
	return p
}

// Lifecycle returns the lifecycle of the profile; call it after Check. It is the
// built-in one if there is no such profile.
func (f *Format) Lifecycle() *model.Lifecycle { return f.checked().Lifecycle() }

// Display returns the dimension labels and the delivery URL of the profile; call it after Check.
func (f *Format) Display() (dimensionLabels model.DimensionLabels, deliveryURL string) {
	p := f.checked()
	return p.DimensionLabels(), p.DeliveryURL()
}

// AttributeNames returns the attributes of the profile. Call it after Check.
func (f *Format) AttributeNames() []string { return f.checked().Attributes() }

// CheckedProfile returns the profile of --profile. Call it after Check.
func (f *Format) CheckedProfile() *input.Profile { return f.checked() }

// KnownProfiles returns the profiles with which a table may have been written: the given one, and
// all that are built in. Call it after Check.
func (f *Format) KnownProfiles() []*input.Profile {
	all := []*input.Profile{f.checked()}
	for _, name := range input.ReleasedProfiles() {
		p, _ := input.BuiltinProfile(name) // there is one of each name
		all = append(all, p)
	}
	return all
}

// Decoder returns a decoder of the input.
func (f *Format) Decoder() (*input.Decoder, error) {
	p, err := f.read()
	if err != nil {
		return nil, err
	}
	d, err := p.NewDecoder(f.EventsFormat)
	if err != nil {
		return nil, fmt.Errorf("choosing decoder: %w", err)
	}
	if f.samples {
		d = d.ForSamples()
	}
	return d, nil
}

// ReadSamples declares that the input's records come from a file, as in the demo.
func (f *Format) ReadSamples() { f.samples = true }

// ReadsLists reports whether the profile finds a list of events in each record; call it after Check.
func (f *Format) ReadsLists() bool { return f.checked().Several() }

// readProfile returns the built-in profile of this name, or else reads the file. The error has one line
// for each mistake, beginning with the file name and line number.
func readProfile(name string, parse func(text []byte) (*input.Profile, error)) (*input.Profile, error) {
	if p, ok := input.BuiltinProfile(name); ok {
		return p, nil
	}
	text, err := readSmall(name)
	if err != nil {
		return nil, fmt.Errorf("%q is neither a built-in profile (%s) nor a readable file: %w; "+
			"deliverystat profile propose derives a profile from your events",
			name, strings.Join(input.BuiltinProfiles(), ", "), err)
	}
	p, err := parse(text)
	if invalid, ok := errors.AsType[*input.ProfileError](err); ok {
		lines := make([]error, 0, len(invalid.Faults))
		for _, mistake := range invalid.Faults {
			if mistake.Line > 0 {
				lines = append(lines, fmt.Errorf("%s:%d: %s", name, mistake.Line, mistake.Text))
			} else {
				lines = append(lines, fmt.Errorf("%s: %s", name, mistake.Text))
			}
		}
		return nil, errors.Join(lines...)
	}
	return p, err
}

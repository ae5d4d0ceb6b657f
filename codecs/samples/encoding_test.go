package samples_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"deliverystat/codecs/samples"
)

// outcome returns the values of the sound records, and the faults of the others, with the error that ends the file.
func outcome(reader *samples.Reader) (values, faults []string) {
	for {
		var record samples.Record
		switch err := reader.Read(&record); {
		case errors.Is(err, io.EOF):
			return values, faults
		case err != nil:
			return values, append(faults, err.Error())
		case record.Fault != "":
			faults = append(faults, record.Fault)
		default:
			values = append(values, string(record.Value))
		}
	}
}

func TestAnotherEncodingIsReadOnlyByItsName(t *testing.T) {
	for _, c := range []struct {
		name     samples.Encoding
		encoding encoding.Encoding
		region   string
	}{
		{"windows-1252", charmap.Windows1252, "Ávila"}, // whose first two bytes are also a character of CP949
		{"latin1", charmap.Windows1252, "São Paulo"},
		{"windows-1250", charmap.Windows1250, "Łódź"},
		{"cp949", korean.EUCKR, "서울"},
		{"CP949", korean.EUCKR, "똠방"},          // which EUC-KR lacks
		{"shift_jis", japanese.ShiftJIS, "能登"}, // with the byte of a backslash
		{"gbk", simplifiedchinese.GBK, "北京"},
		{"utf-16le", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "Leeds"},
		{"utf-16be", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "서울"},
	} {
		want := `{"id":"D-1","region":"` + c.region + `"}`
		for form, text := range map[string]string{"JSON": want + "\r\n", "CSV": "id,region\r\nD-1," + c.region + "\r\n"} {
			t.Run(string(c.name)+" "+form, func(t *testing.T) {
				file := encoded(t, c.encoding, text)

				values, faults := outcome(samples.NewReader(strings.NewReader(file)))
				require.Empty(t, values)
				require.NotEmpty(t, faults)
				require.Contains(t, faults[0], "--encoding")

				for _, from := range []io.Reader{iotest.OneByteReader(strings.NewReader(file)), strings.NewReader(gzipped(t, file))} {
					named := samples.NewReader(from)
					named.Encoding = c.name
					values, faults = outcome(named)
					require.Empty(t, faults)
					require.Equal(t, []string{want}, values)
				}
			})
		}
	}
}

func TestAByteOrderMarkOverridesTheNamedEncoding(t *testing.T) {
	for _, file := range []string{"\ufeff" + first, encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), first)} {
		reader := samples.NewReader(strings.NewReader(file))
		reader.Encoding = "cp949"
		values, _ := outcome(reader)
		require.Equal(t, []string{first}, values)
	}
}

func TestAFileThatCannotBeginIsRefusedWithTheFlag(t *testing.T) {
	for name, file := range map[string]string{
		"UTF-32LE":            encoded(t, utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), first),
		"UTF-32BE":            encoded(t, utf32.UTF32(utf32.BigEndian, utf32.UseBOM), first),
		"a header in CP949":   encoded(t, korean.EUCKR, "번호,상태\n1,CREATED\n"),
		"the same below text": encoded(t, korean.EUCKR, "report\n번호,상태\n1,CREATED\n"),
	} {
		require.ErrorContains(t, samples.NewReader(strings.NewReader(file)).Start(), "--encoding", name)
	}
}

func TestADamagedCharacterSpoilsOnlyItsRecord(t *testing.T) {
	for _, file := range []string{"{\"id\":\"1\",\"to\":\"서\xec\"}\n" + `{"id":"2","to":"울"}`, "id,to\n1,서\xec\n2,울\n"} {
		reader := samples.NewReader(strings.NewReader(file))
		values, faults := outcome(reader)
		require.Equal(t, []string{`{"id":"2","to":"울"}`}, values)
		require.Equal(t, []string{samples.NotUTF8}, faults)
		require.Regexp(t, `of 1 record is not UTF-8, such as in line \d: .*--encoding`, reader.Notes()[0])
	}
}

func TestUnknownEncodingsAreRefused(t *testing.T) {
	for _, name := range []samples.Encoding{"korean-excel", "utf-32", "iso-2022-kr"} {
		require.ErrorContains(t, name.Check(), "want an encoding such as windows-1252")
	}
}

func TestAnotherEncodingIsNamedWhereItBreaksAnObjectOfRows(t *testing.T) {
	const rows = "{\"rows\":[\n{\"id\":\"D-1\",\"status\":\"CREATED\",\"region\":\"可能\"}\n]}\n"
	for _, e := range []encoding.Encoding{japanese.ShiftJIS, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)} {
		_, faults := outcome(samples.NewReader(strings.NewReader(encoded(t, e, rows))))
		require.NotEmpty(t, faults)
		require.Contains(t, faults[0], "--encoding")
	}
}

// dumped returns the line that kcat -J prints for a value. kcat escapes quotes and control characters, and copies all other bytes.
func dumped(value string) string {
	var escaped strings.Builder
	for _, b := range []byte(value) {
		if b < ' ' || b == '"' {
			fmt.Fprintf(&escaped, `\u%04x`, b)
		} else {
			escaped.WriteByte(b)
		}
	}
	return `{"topic":"parcels","partition":2,"offset":31,"key":"P-4","payload":"` + escaped.String() + "\"}\n"
}

func TestADumpOfFramedRecordsIsValidText(t *testing.T) {
	const event = `{"id":"P-4","to":"Umeå"}`
	for name, frame := range map[string]string{
		"Confluent":            "\x00\x00\x00\x00\x03",
		"the schema ID 100001": "\x00\x00\x01\x86\xa1",
		"Apicurio":             "\x00\x00\x00\x00\x00\x00\x00\x00\x03",
		"AWS Glue":             "\x03\x00" + strings.Repeat("\xe9", 16),
	} {
		reader := samples.NewReader(strings.NewReader(dumped(frame + event)))
		reader.ReplaceDamaged = true
		values, faults := outcome(reader)
		require.Empty(t, faults, name)
		require.Equal(t, []string{event}, values, name)
		require.Empty(t, reader.Notes(), name)
	}
}

func TestADumpOfBinaryRecordsLeavesTheCauseToTheDecoder(t *testing.T) {
	for name, value := range map[string]string{
		"framed Avro":    "\x00\x00\x00\x00\x03\x06P-4\x00\x80\xa4\xd1\x0c",
		"plain Protobuf": "\n\x03P-4\x10\x80\xa4\x01",
	} {
		reader := samples.NewReader(strings.NewReader(dumped(value)))
		var record samples.Record
		require.NoError(t, reader.Read(&record), name)
		require.Equal(t, value, string(record.Value), name)
		require.Empty(t, record.Why(), name)
		require.Empty(t, reader.Notes(), name)
	}
}

func TestADumpInAnotherEncodingStillNamesTheFlag(t *testing.T) {
	for _, frame := range []string{"", "\x00\x00\x00\x00\x03"} {
		file := encoded(t, charmap.Windows1252, dumped(frame+`{"id":"P-4","to":"Umeå"}`))
		_, faults := outcome(samples.NewReader(strings.NewReader(file)))
		require.Equal(t, []string{samples.NotUTF8}, faults)
	}
}

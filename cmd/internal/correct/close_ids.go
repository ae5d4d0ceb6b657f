package correct

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// maxIDs is the maximum number of deliveries that one command closes by hand.
const maxIDs = 1_000_000

// readIDs reads delivery IDs, one per line, as an editor, a spreadsheet or a database client saves
// one column. It skips blank lines and a header named delivery_id.
func readIDs(r io.Reader, encoding samples.Encoding) ([]string, error) {
	text, err := samples.Text(r, encoding)
	if errors.Is(err, io.EOF) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var ids []string
	lines := bufio.NewScanner(text)
	for n := 1; lines.Scan(); n++ {
		id := strings.TrimSpace(strings.TrimPrefix(lines.Text(), "\ufeff"))
		if len(id) > 2 && id[0] == '"' && id[len(id)-1] == '"' {
			id = strings.ReplaceAll(id[1:len(id)-1], `""`, `"`)
		}
		switch {
		case id == "", len(ids) == 0 && strings.EqualFold(strings.ReplaceAll(id, " ", "_"), "delivery_id"):
		case !samples.IsText(lines.Bytes()):
			return nil, fmt.Errorf("line %d: %s", n, samples.NotUTF8)
		case !model.ValidID(id):
			return nil, fmt.Errorf("line %d: %.64q is not a delivery ID: want one ID per line, of at most 256 bytes", n, id)
		case samples.IsShortened(id):
			return nil, fmt.Errorf("line %d: a spreadsheet has shortened the delivery ID to %s. %s", n, id, samples.UnshortenAdvice)
		case len(ids) == maxIDs:
			return nil, fmt.Errorf("more than %d delivery IDs: use reconcile --apply --close-missing", maxIDs)
		default:
			ids = append(ids, id)
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return nil, errors.New("a line is too long: want one delivery ID per line")
	}
	return ids, lines.Err()
}

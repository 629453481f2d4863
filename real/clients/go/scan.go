package pawl

import "context"

// A scan that names no page size starts with a smaller page, in case its caller needs only the first keys.
const (
	firstPageSize = 1000
	pageSizeMax   = 10_000
)

// ScanOp lists keys in byte order: those that have the prefix, from Start on and before End.
type ScanOp struct {
	Space              string
	Prefix, Start, End string `wire:",bytes"`
	PageSize           int    `wire:"limit"` // At most 10,000. By default 100, but more in a client's Scan.
	Revision           uint64 // Reads at this earlier revision.
	AsOf               uint64 // Reads at this earlier timestamp.
	OmitValues         bool
	Count              bool // Fills in the Count of a ScanResult.
	Ephemeral          bool
}

// ScanResult is one page of a scan.
type ScanResult struct {
	Entries  []Entry
	Next     string `wire:",bytes"` // The Start of the next page; empty on the last.
	Revision uint64
	Count    int64 // The number of keys in the whole range.
}

func (ScanOp) names() (string, string) { return "scan", "GET keys" }

// ScanPage reads the first page of a scan.
func (o Operations) ScanPage(ctx context.Context, op ScanOp) (ScanResult, error) {
	return run[ScanResult](ctx, o.executor, op, nil)
}

// Scanner is a cursor over the keys of one snapshot.
type Scanner struct {
	Cursor[Entry]
	revision uint64
}

// Revision returns the snapshot's revision, after the first call of Next. A watch from the next one misses nothing.
func (s *Scanner) Revision() uint64 { return s.revision }

// Scan iterates over all pages of a scan.
func (o Operations) Scan(ctx context.Context, op ScanOp) *Scanner {
	_, hasSnapshot := o.executor.(*Tx)
	// In a transaction, a larger page would also conflict with more writes.
	grows := op.PageSize == 0 && !hasSnapshot
	if grows {
		op.PageSize = firstPageSize
	}
	s := &Scanner{}
	s.fetch = func() ([]Entry, bool, error) {
		page, err := o.ScanPage(ctx, op)
		op.Start = page.Next
		if grows {
			op.PageSize = pageSizeMax
		}
		if s.revision == 0 {
			s.revision = page.Revision
		}
		if !hasSnapshot && op.AsOf == 0 {
			op.Revision = s.revision
		}
		return page.Entries, page.Next != "", err
	}
	return s
}

package api

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"pawl"
)

func TestConditions(t *testing.T) {
	c, key, sequence := connect(t), pawl.IfKey{Key: t.Name()}, pawl.IfSequence{Name: t.Name() + "s"}
	write := must(c.Set(ctx, set(key.Key, "-5")))
	must(c.Next(ctx, pawl.NextOp{Name: sequence.Name, Create: true}))
	txn := pawl.TxnOp{Then: []pawl.Step{pawl.ExistsOp{Key: key.Key}}, If: []pawl.Condition{
		key.Exists(), key.Number(pawl.Less, -4), key.Value(pawl.NotEqual, nil), key.Session(pawl.Equal, ""),
		key.Revision(pawl.Equal, write.Revision), key.CreateRevision(pawl.LessOrEqual, write.Revision),
		key.UnchangedSince(write.Timestamp), pawl.IfKey{Prefix: "{empty}"}.Missing(),
		sequence.Current(pawl.Equal, 1), sequence.Revision(pawl.Greater, 0),
		sequence.CreateRevision(pawl.GreaterOrEqual, 1),
	}}
	equal(t, must(c.Txn(ctx, txn)).Results[0].Exists.Exists, true)
	txn.If = append(txn.If, key.Missing())
	is(t, errorOf(c.Txn(ctx, txn)), pawl.ErrConflict)
	txn.Else = []pawl.Step{}
	equal(t, must(c.Txn(ctx, txn)).TookElse, true)
}

// The library names no encoding for the keys in a JSON body.
func TestBinaryKeyInTxn(t *testing.T) {
	c, key := connect(t), t.Name()+"\xff\x00"
	must(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{set(key, "a")}}))
	equal(t, string(get(c, key).Value), "a")
}

func TestTxSeesItsWrites(t *testing.T) {
	c, prefix := connect(t), t.Name()+"/"
	var ended *pawl.Tx
	is(t, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		ended = tx
		reused := []byte("a")
		for ; reused[0] <= 'c'; reused[0]++ {
			must(tx.Set(ctx, pawl.SetOp{Key: prefix + string(reused), Value: reused}))
		}
		is(t, errorOf(tx.GetSequence(ctx, pawl.GetSequenceOp{Name: prefix})), pawl.ErrNotFound)
		equal(t, must(tx.Set(ctx, pawl.SetOp{Key: prefix + "a", IfAbsent: true})).Applied, false)
		equal(t, len(must(tx.Scan(ctx, pawl.ScanOp{Prefix: prefix, PageSize: 1}).Collect())), 3)
		equal(t, must(tx.Next(ctx, pawl.NextOp{Name: prefix, Create: true})), 1)
		return nil
	}), nil)
	equal(t, string(get(c, prefix+"a").Value), "a")
	is(t, errorOf(ended.Set(ctx, set(prefix, ""))), pawl.ErrClosed)
}

func TestWriteThatTheLibraryRefusesPreventsTheCommit(t *testing.T) {
	c, key := connect(t), t.Name()
	is(t, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		must(tx.Set(ctx, set(key, "")))
		is(t, errorOf(tx.Set(ctx, set(key, ""), pawl.WithIdempotencyKey("k"))), pawl.ErrInvalidArgument)
		return nil
	}), pawl.ErrInvalidArgument)
	equal(t, must(c.Get(ctx, pawl.GetOp{Key: key})).Entry == nil, true)
}

func TestFailedTxWritesNothing(t *testing.T) {
	c, key := connect(t), t.Name()
	is(t, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		must(tx.ExecuteBatch(ctx, set(key, "")))
		return pawl.ErrConflict // Not this transaction's, so there is no rerun.
	}), pawl.ErrConflict)
	is(t, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		must(tx.ExecuteBatch(ctx, set(key, "")))
		must(tx.Set(ctx, pawl.SetOp{Key: key, TTL: -1}))
		is(t, errorOf(tx.Get(ctx, pawl.GetOp{Key: key})), pawl.ErrInvalidArgument)
		return nil
	}), pawl.ErrInvalidArgument)
	equal(t, get(c, key), nil)
}

func TestEveryRerunPassesTheFailedToken(t *testing.T) {
	failed, conflicts := make(chan string, 1), 0
	c := connectTo(t, intercept(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		body := must(io.ReadAll(r.Body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		var message struct{ Transaction, Retry string }
		is(t, json.Unmarshal(body, &message), nil)
		if strings.HasSuffix(r.URL.Path, ":begin") {
			equal(t, message.Retry, <-failed)
		} else if conflicts < 3 && (conflicts == 1 || strings.HasSuffix(r.URL.Path, ":commit")) {
			conflicts++
			failed <- message.Transaction
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusConflict)
			must(io.WriteString(w, `{"code": "CONFLICT", "certainty": "DID_NOT_HAPPEN"}`))
			return
		}
		node.ServeHTTP(w, r)
	}))
	runs := 0
	is(t, c.RunTx(ctx, func(ctx context.Context, tx *pawl.Tx) error {
		runs++
		_, _ = tx.Increment(ctx, pawl.IncrementOp{Key: t.Name(), Delta: 1}) // An ignored conflict counts too.
		return nil
	}), nil)
	equal(t, runs, 4)
	equal(t, string(get(connect(t), t.Name()).Value), "1")
}

func TestScriptValues(t *testing.T) {
	script := pawl.ScriptOp{Source: "return {0, ARGV[1], ARGV[2], {ok = 'a'}, {err = 'b'}}", Args: []string{"", "\xff"}}
	equal[any](t, must(connect(t).RunScript(ctx, script)),
		[]any{int64(0), "", "\xff", pawl.ScriptStatus("a"), pawl.ScriptError("b")})
}

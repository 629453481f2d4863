package pawl

import (
	"context"
)

const txnRoute = "POST transactions"

// TxnOp is a transaction in one request: if all conditions hold, Then runs, and otherwise Else.
type TxnOp struct {
	If   []Condition
	Then []Step
	Else []Step // If it is nil, a false condition fails with ErrConflict. An empty slice does nothing.
}

// TxnResult has one result for each step of the branch that ran.
type TxnResult struct {
	Results  []StepResult
	TookElse bool
}

// StepResult is the result of a [Step]. The field that matches the step is set.
type StepResult struct {
	Get         *GetResult
	Exists      *struct{ Exists bool }
	Write       *WriteResult // For SetOp, DeleteOp, ExtendOp, IncrementOp and AppendOp.
	Scan        *ScanResult
	DeleteRange *DeleteRangeResult

	Reserve        *Block // Also for NextOp.
	CreateSequence *SequenceResult
	GetSequence    *SequenceResult // Also for AlterSequenceOp.
	DeleteSequence *struct{}
	Error          *Error // ErrNotFound, if the sequence to read or delete is missing. The transaction continues.

	CreateStream   *struct{ Created bool }
	DeleteStream   *struct{ Deleted bool }
	DescribeStream *StreamInfo
	AppendStream   *AppendStreamResult
	Partition      *PartitionState // For CommitOffsetOp and TrimStreamOp.
}

// Txn runs one branch atomically. Use [Client.RunTx] if the writes depend on what your program reads.
func (c *Client) Txn(ctx context.Context, op TxnOp, options ...WriteOption) (TxnResult, error) {
	conditions := make([]wireMessage, len(op.If))
	for i, condition := range op.If {
		conditions[i] = condition.message
	}
	message := wireMessage{"conditions": conditions, "steps": encodeSteps(op.Then)}
	if op.Else != nil {
		message["else_branch"] = wireMessage{"steps": encodeSteps(op.Else)}
	}
	result, err := request[TxnResult](ctx, c, txnRoute, message, options)
	steps := op.Then
	if result.TookElse {
		steps = op.Else
	}
	for i := 0; i < len(steps) && i < len(result.Results); i++ {
		c.warnOfReplay(steps[i], result.Results[i].Reserve)
	}
	return result, err
}

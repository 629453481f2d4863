package pawl

// Relation compares what is stored, on the left, with an operand.
type Relation string

// The relations.
const (
	Equal          Relation = "EQUAL"
	NotEqual       Relation = "NOT_EQUAL"
	Less           Relation = "LESS"
	LessOrEqual    Relation = "LESS_OR_EQUAL"
	Greater        Relation = "GREATER"
	GreaterOrEqual Relation = "GREATER_OR_EQUAL"
)

// Condition is a condition of a [TxnOp]. The methods of [IfKey] and [IfSequence] make them.
type Condition struct{ message wireMessage }

// IfKey makes conditions on one key or, without Key, on every key of a range. The revisions and the version of a
// missing key are 0, and no comparison of its value holds. A range needs a named space or a prefix with a {tag}.
type IfKey struct {
	Space              string
	Key                string `wire:",bytes"`
	Prefix, Start, End string `wire:",bytes"`
	Ephemeral          bool
}

func (k IfKey) compare(target string, comparison wireMessage) Condition {
	message, _ := wireEncode(k) // Encoding the whole request reports the error.
	message["target"] = target
	for name, value := range comparison {
		message[name] = value
	}
	return Condition{wireMessage{"key": message}}
}

// Exists holds if the key exists.
func (k IfKey) Exists() Condition { return k.Version(Greater, 0) }

// Missing holds if the key does not exist.
func (k IfKey) Missing() Condition { return k.Version(Equal, 0) }

// Value compares the bytes of the value.
func (k IfKey) Value(relation Relation, value []byte) Condition {
	return k.compare("VALUE", wireMessage{"relation": relation, "value": value})
}

// Number compares the value as an integer, and does not hold for any other value.
func (k IfKey) Number(relation Relation, number int64) Condition {
	return k.compare("NUMBER", wireMessage{"relation": relation, "number": number})
}

// Revision compares the revision of the last change.
func (k IfKey) Revision(relation Relation, revision uint64) Condition {
	return k.compare("REVISION", wireMessage{"relation": relation, "number": revision})
}

// CreateRevision compares the revision at which the key was created.
func (k IfKey) CreateRevision(relation Relation, revision uint64) Condition {
	return k.compare("CREATE_REVISION", wireMessage{"relation": relation, "number": revision})
}

// Version compares the number of writes since the key was created.
func (k IfKey) Version(relation Relation, version uint64) Condition {
	return k.compare("VERSION", wireMessage{"relation": relation, "number": version})
}

// Session compares the name of the lock with which the key ends.
func (k IfKey) Session(relation Relation, lock string) Condition {
	return k.compare("SESSION", wireMessage{"relation": relation, "value": []byte(lock)})
}

// UnchangedSince holds if nothing was written or deleted after the timestamp.
func (k IfKey) UnchangedSince(timestamp uint64) Condition {
	return k.compare("UNCHANGED_SINCE", wireMessage{"number": timestamp})
}

// IfSequence makes conditions on a sequence. The revisions of a missing one are 0.
type IfSequence struct{ Name string }

func (s IfSequence) compare(what string, relation Relation, number any) Condition {
	comparison := wireMessage{"what": what, "relation": relation, "number": number}
	return Condition{wireMessage{"sequence": wireMessage{"name": s.Name, "compare": comparison}}}
}

// Current compares the last allocated value, and does not hold for a missing sequence.
func (s IfSequence) Current(relation Relation, value int64) Condition {
	return s.compare("VALUE", relation, value)
}

// Revision compares the revision of the last change.
func (s IfSequence) Revision(relation Relation, revision uint64) Condition {
	return s.compare("REVISION", relation, revision)
}

// CreateRevision compares the revision at which the sequence was created or altered.
func (s IfSequence) CreateRevision(relation Relation, revision uint64) Condition {
	return s.compare("INCARNATION", relation, revision)
}

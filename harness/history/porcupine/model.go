// The sequential specification of one object, in the form that Porcupine needs.

package main

import (
	"hash/maphash"
	"maps"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Write is 0 if the object does not exist. Revision and UID are 0 if no response shows them.
type object struct {
	Revision, Write, UID uint64
	Finalizer, Deleting  bool
}

type call struct {
	ID, Key, IfRevision, IfUID uint64
	Start, End                 int64
	Verb, Result               string
	Finalizer                  *bool
	Object                     object
}

type state struct {
	object
	highestRevision uint64
}

// A write with an unknown outcome never returns. To order it last means that it did not happen.
func operations(calls []call) (history []porcupine.Operation) {
	for i, c := range calls {
		if c.Result == "unknown" {
			if c.Verb == "get" {
				continue
			}
			c.End = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: &calls[i], Call: c.Start, Return: c.End})
	}
	return history
}

func newModel(calls []call) porcupine.Model {
	// The server chooses revisions and UIDs, so the model takes them from the responses.
	content := func(o object) object { return object{Write: o.Write, Finalizer: o.Finalizer, Deleting: o.Deleting} }
	seen := map[object]object{}
	for _, c := range calls {
		seen[content(c.Object)] = c.Object
	}
	seed := maphash.MakeSeed()
	return porcupine.Model{
		Partition: byKey,
		Init:      func() any { return state{} },
		Hash:      func(s any) uint64 { return maphash.Comparable(seed, s.(state)) },
		Step: func(before, input, _ any) (bool, any) {
			s, c := before.(state), input.(*call)
			result, next := execute(s.object, c)
			if next.Write != 0 && next != s.object {
				next.Revision = 0
				if known := seen[content(next)]; known.Revision > s.highestRevision && (next.UID == 0 || next.UID == known.UID) {
					next, s.highestRevision = known, known.Revision
				}
			}
			s.object = next
			return c.Result == "unknown" || c.Result == result && (result != "object" || c.Object == next), s
		},
	}
}

func execute(o object, c *call) (string, object) {
	switch {
	case c.Verb == "create" && o.Write == 0:
		return "object", object{Write: c.ID, Finalizer: *c.Finalizer}
	case c.Verb == "create":
		return "alreadyExists", o
	case o.Write == 0:
		return "notFound", o
	case c.IfRevision != 0 && c.IfRevision != o.Revision, c.IfUID != 0 && c.IfUID != o.UID:
		return "conflict", o
	case c.Verb == "delete":
		o.Deleting = true
	case c.Verb == "update":
		o.Write = c.ID
		if c.Finalizer != nil {
			o.Finalizer = *c.Finalizer
		}
	}
	if o.Deleting && !o.Finalizer {
		return "removed", object{}
	}
	return "object", o
}

func byKey(history []porcupine.Operation) [][]porcupine.Operation {
	parts := map[uint64][]porcupine.Operation{}
	for _, operation := range history {
		key := operation.Input.(*call).Key
		parts[key] = append(parts[key], operation)
	}
	return slices.Collect(maps.Values(parts))
}

// Command checker tells whether a history of appends and reads is linearizable: checker HISTORY.json
//
// The model of each shard is a list of values. The exit code is 1 if a shard's history does not fit the model; a page next
// to the history then shows its operations.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

const checkMax = 5 * time.Minute

// An operation has stored or read values from an offset on.
type operation struct {
	Client   int
	Call     int64
	Return   int64
	IsAppend bool
	Offset   int
	Values   []uint64
	// True when a read has claimed that the shard has no further values.
	IsEnd bool
}

var shardModel = porcupine.Model{
	Init: func() any { return []uint64{} },
	Step: func(state, input, _ any) (bool, any) {
		log, op := state.([]uint64), input.(operation)
		if op.IsAppend {
			if op.Offset != len(log) {
				return false, log
			}
			return true, slices.Concat(log, op.Values)
		}
		end := op.Offset + len(op.Values)
		exists := end <= len(log) && slices.Equal(log[op.Offset:end], op.Values)
		return exists && (!op.IsEnd || end == len(log)), log
	},
	Equal:             func(one, other any) bool { return slices.Equal(one.([]uint64), other.([]uint64)) },
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("%+v", input) },
	DescribeState:     func(state any) string { return fmt.Sprintf("%d values", len(state.([]uint64))) },
}

// check returns the first shard whose history is not linearizable, or the empty string.
func check(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	var shards map[string][]operation
	if err := json.Unmarshal(text, &shards); err != nil {
		return "", err
	}
	for shard, operations := range shards {
		var history []porcupine.Operation
		for _, op := range operations {
			history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Call, Return: op.Return})
		}
		switch result, details := porcupine.CheckOperationsVerbose(shardModel, history, checkMax); result {
		case porcupine.Illegal:
			return shard, porcupine.VisualizePath(shardModel, details, path+".html")
		case porcupine.Unknown:
			return "", fmt.Errorf("%s: no result within %v", shard, checkMax)
		}
	}
	return "", nil
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: checker HISTORY.json")
		os.Exit(2)
	}
	shard, err := check(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if shard != "" {
		fmt.Printf("the history of %s is not linearizable, see %s.html\n", shard, os.Args[1])
		os.Exit(1)
	}
}

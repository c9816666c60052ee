// Checks the register history of a finished run with Porcupine, independently of splitbrain's checkers.
// Copy this file to an empty directory, and run:
//
//	go mod init check && go get github.com/anishathalye/porcupine@v1.3.1
//	go run . < history.jsonl
//
// The search can take very long on a key with many concurrent operations, and CheckOperationsTimeout limits it.
// A write without a completion is ignored, which is why the run must be finished.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Time         int64
	Process      any
	Type, F, Key string
	Value        any
}

var register = porcupine.Model{
	Init: func() any { return nil },
	Step: func(state, input, _ any) (bool, any) {
		switch op := input.(event); op.F {
		case "read":
			return op.Value == state, state
		case "write":
			return true, op.Value
		case "cas":
			if pair := op.Value.([]any); pair[0] == state {
				return true, pair[1]
			}
			return op.Type == "info", state
		default:
			panic("not an operation of a register: " + op.F)
		}
	},
}

func main() {
	invoked := map[any]int64{}
	keys := map[string][]porcupine.Operation{}
	for lines := json.NewDecoder(os.Stdin); lines.More(); {
		var e event
		if err := lines.Decode(&e); err != nil {
			log.Fatal(err)
		}
		op := porcupine.Operation{Input: e, Call: invoked[e.Process], Return: e.Time}
		switch {
		case e.Process == "nemesis" || e.F == "replica-read":
		case e.Type == "invoke":
			invoked[e.Process] = e.Time
		case e.Type == "ok":
			keys[e.Key] = append(keys[e.Key], op)
		case e.Type == "info" && e.F != "read":
			op.Return = math.MaxInt64
			keys[e.Key] = append(keys[e.Key], op)
		}
	}
	violated := 0
	for _, operations := range keys {
		if !porcupine.CheckOperations(register, operations) {
			violated++
		}
	}
	fmt.Println(violated, "of", len(keys), "keys are not linearizable")
}

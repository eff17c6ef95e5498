// Checks histories with Porcupine, as a second opinion for kab's tests and benchmark.
// Each line of the input is a history. Each line of the output has a result and the time of the check.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/metrics"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	timeout = 60 * time.Second
	// Porcupine remembers each state that it visits, which can fill the machine before the timeout.
	maxMemory = 8 << 30
)

func main() {
	input := json.NewDecoder(bufio.NewReader(os.Stdin))
	for input.More() {
		var calls []call
		if err := input.Decode(&calls); err != nil {
			log.Fatal(err)
		}
		check(calls)
	}
}

func check(calls []call) {
	model, history := newModel(calls), operations(calls)
	start := time.Now()
	done := make(chan porcupine.CheckResult)
	go func() { done <- porcupine.CheckOperationsTimeout(model, history, timeout) }()
	memory := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
	for {
		select {
		case result := <-done:
			fmt.Printf("%s after %.3f s\n", result, time.Since(start).Seconds())
			return
		case <-time.After(100 * time.Millisecond):
			if metrics.Read(memory); memory[0].Value.Uint64() > maxMemory {
				fmt.Printf("Unknown after %.3f s, at %d GiB of memory\n", time.Since(start).Seconds(), maxMemory>>30)
				os.Exit(0)
			}
		}
	}
}

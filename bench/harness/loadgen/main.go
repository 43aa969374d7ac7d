// Command loadgen holds the load generators and the sinks of bench/compare. Each lists its flags with -h.
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) < 2 {
		usage()
	}
	args := os.Args[2:]
	switch os.Args[1] {
	case "targets":
		runTargets(args)
	case "rwsink":
		runRWSink(args)
	case "logs":
		runLogs(args)
	case "lokisink":
		runLokiSink(args)
	case "otlp":
		runOTLP(args)
	case "otlpsink":
		runOTLPSink(args)
	case "profiles":
		runProfiles(args)
	case "profilesink":
		runProfileSink(args)
	default:
		usage()
	}
}

func usage() {
	fmt.Fprintln(os.Stderr, "usage: loadgen targets|rwsink|logs|lokisink|otlp|otlpsink|profiles|profilesink [flags]")
	os.Exit(2)
}

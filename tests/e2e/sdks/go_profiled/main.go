// A busy program for Go's profilers. It ends after ten minutes.
//
// "shop serve ADDRESS" offers net/http/pprof; "shop push URL" sends with pyroscope-go.
package main

import (
	"log"
	"net/http"
	_ "net/http/pprof"
	"os"
	"runtime"
	"time"

	"github.com/grafana/pyroscope-go"
)

// A block is so large that the profiler records each one with its exact size.
const blockBytes = 32 << 20

var (
	sum   uint64
	block []byte
)

//go:noinline
func crunchNumbers() {
	for i := uint64(0); i < 5_000_000; i++ {
		sum = sum*31 + i
	}
}

//go:noinline
func allocateAtStart() {
	block = make([]byte, blockBytes)
}

//go:noinline
func allocateOnRequest() {
	block = make([]byte, blockBytes)
}

// A profile shows an allocation only after the garbage collections that follow it.
func publish() {
	block = nil
	for range 3 {
		runtime.GC()
	}
}

func push(url string) {
	_, err := pyroscope.Start(pyroscope.Config{
		ApplicationName: "shop",
		ServerAddress:   url,
		Tags:            map[string]string{"region": "north", "private": "yes"},
		UploadRate:      time.Second,
		Logger:          pyroscope.StandardLogger,
	})
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	runtime.MemProfileRate = 4096
	allocateAtStart()
	publish()
	if os.Args[1] == "push" {
		push(os.Args[2])
	} else {
		http.HandleFunc("/allocate", func(http.ResponseWriter, *http.Request) {
			allocateOnRequest()
			publish()
		})
		go func() { log.Fatal(http.ListenAndServe(os.Args[2], nil)) }()
	}
	for start := time.Now(); time.Since(start) < 10*time.Minute; {
		crunchNumbers()
		time.Sleep(30 * time.Millisecond)
	}
}

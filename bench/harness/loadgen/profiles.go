package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// A profile's number is its start time, counted from this second.
const firstProfileTime = 1700000000

// foldedStacks renders a profile of about size bytes in the text format of flame graphs.
func foldedStacks(size int) []byte {
	r := rand.New(rand.NewSource(1))
	var b []byte
	for len(b) < size {
		b = append(b, "main"...)
		for range 4 + r.Intn(12) {
			b = fmt.Appendf(b, ";%s.%s", words[r.Intn(len(words))], words[r.Intn(len(words))])
		}
		b = fmt.Appendf(b, " %d\n", 1+r.Intn(100))
	}
	return b
}

func runProfiles(args []string) {
	fs := flag.NewFlagSet("profiles", flag.ExitOnError)
	addr := fs.String("to", "127.0.0.1:4040", "receiver")
	conns := fs.Int("conns", 32, "applications, each with one request under way")
	total := fs.Int64("total", 1000, "profiles to send in all")
	rate := fs.Float64("rate", 100, "profiles/s over all applications")
	size := fs.Int("size", 30000, "bytes of a profile")
	fs.Parse(args)

	body := foldedStacks(*size)
	start := time.Now()
	var sent, failed atomic.Int64
	var wg sync.WaitGroup
	for k := range int64(*conns) {
		wg.Add(1)
		go func() {
			defer wg.Done()
			client := &http.Client{Transport: &http.Transport{}, Timeout: 30 * time.Second}
			for n := k; n < *total; n += int64(*conns) {
				time.Sleep(time.Until(start.Add(time.Duration(float64(n) / *rate * 1e9))))
				url := fmt.Sprintf("http://%s/ingest?name=app%d.cpu&format=folded&from=%d&until=%d",
					*addr, k, firstProfileTime+n, firstProfileTime+n+1)
				answer, err := client.Post(url, "text/plain", bytes.NewReader(body))
				if err != nil {
					failed.Add(1)
					continue
				}
				io.Copy(io.Discard, answer.Body)
				answer.Body.Close()
				if answer.StatusCode == http.StatusOK {
					sent.Add(1)
				} else {
					failed.Add(1)
				}
			}
		}()
	}
	wg.Wait()
	json.NewEncoder(os.Stdout).Encode(map[string]int64{"sent": sent.Load(), "failed": failed.Load()})
}

type profileSink struct {
	faults
	window
	mu           sync.Mutex
	seen         bitset
	unique, dups int64
}

func (s *profileSink) ingest(w http.ResponseWriter, r *http.Request) {
	if s.apply(w, r) {
		return
	}
	from, err := strconv.ParseInt(r.URL.Query().Get("from"), 10, 64)
	if _, cut := io.Copy(io.Discard, r.Body); cut != nil || err != nil || from < firstProfileTime {
		http.Error(w, "not a profile of the generator", http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seen.add(uint64(from - firstProfileTime)) {
		s.unique++
	} else {
		s.dups++
	}
	s.touch()
}

func (s *profileSink) stats(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	writeJSON(w, map[string]int64{"unique": s.unique, "dups": s.dups, "refused": s.refused.Load(),
		"first_ms": s.first.Load(), "last_ms": s.last.Load(), "up_at_ms": s.upAt.Load(), "now_ms": nowMs()})
}

func runProfileSink(args []string) {
	fs := flag.NewFlagSet("profilesink", flag.ExitOnError)
	addr := fs.String("addr", "127.0.0.1:4041", "listen address; push to /ingest")
	lat := fs.Duration("latency", 0, "delay before each answer")
	fs.Parse(args)
	s := &profileSink{}
	s.latency.Store(int64(*lat))
	mux := http.NewServeMux()
	mux.HandleFunc("/ingest", s.ingest)
	mux.HandleFunc("/stats", s.stats)
	mux.HandleFunc("/control", s.control)
	die(newServer(mux).Serve(listen(*addr)))
}

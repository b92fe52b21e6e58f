// sarama and franz-go, against the broker on the port given: topics, idempotent producers with each compression, a consumer
// group and its offsets. Their own code, their own defaults.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"
)

const (
	keys     = 10
	each     = 20 // records of a key, for each compression
	codecs   = 5  // none, gzip, snappy, lz4, zstd
	all      = keys * each * codecs
	patience = 30 * time.Second
)

func must(yes bool, text string, values ...any) {
	if !yes {
		fmt.Fprintf(os.Stderr, "not so: "+text+"\n", values...)
		os.Exit(1)
	}
}

func check(err error, what string) {
	must(err == nil, "%s: %v", what, err)
}

// record is the key and the value of one of the records that are sent with a codec. The values of a key count up.
func record(codec, n int) (string, string) {
	return fmt.Sprint("key-", n%keys), fmt.Sprint(codec*each + n/keys)
}

// seen is what a consumer has read.
type seen struct {
	sync.Mutex
	next  map[string]int
	count int
}

// take counts a record, which must be the next of its key; true if it was the last of all.
func (s *seen) take(key, value []byte) bool {
	s.Lock()
	defer s.Unlock()
	wanted := s.next[string(key)]
	must(string(value) == strconv.Itoa(wanted), "after %d records of %s comes %s", wanted, key, value)
	s.next[string(key)]++
	s.count++
	return s.count == all
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	address := "127.0.0.1:" + os.Args[1]
	if os.Args[2] == "sarama" {
		withSarama(ctx, address)
	} else {
		withFranz(ctx, address)
	}
	fmt.Printf("%d records, %d codecs, a group, topics\n", all, codecs)
}

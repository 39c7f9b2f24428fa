// Writes the lines of a file to the stream "records", or reads that stream, with signed requests:
//
//	records ENDPOINT write FILE RECORDS_PER_REQUEST CONNECTIONS REQUESTS REQUESTS_PER_SECOND
//	records ENDPOINT read|check SHARDS
//
// Each line is a record in Base64. With a rate of 0, each connection waits only for its last reply. Writing ends after an
// hour at most. `check` is a read that decodes the records. The result is one JSON object.
package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"leat/dataplane/bench/clients/signed"
)

// Sums over records, which do not depend on their order.
type totals struct{ Bytes, Checksum int }

type result struct {
	totals
	Seconds, P99Milliseconds float64
}

type request struct {
	totals
	body string
}

var call = signed.Service{Endpoint: os.Args[1], Name: "kinesis", TargetPrefix: "Kinesis_20131202", JSONVersion: "1.1"}.Call

func main() {
	number := func(at int) int { return signed.Must(strconv.Atoi(os.Args[at])) }
	var outcome result
	if os.Args[2] == "write" {
		outcome = write(prepare(os.Args[3], number(4)), number(5), number(6), number(7))
	} else {
		outcome = read(number(3), os.Args[2] == "check")
	}
	fmt.Println(string(signed.Must(json.Marshal(outcome))))
}

func (sum *totals) add(record []byte) {
	sum.Bytes += len(record)
	sum.Checksum += int(crc32.ChecksumIEEE(record))
}

// The partition key of a record is the number of its line.
func prepare(file string, size int) (requests []request) {
	lines := strings.Fields(string(signed.Must(os.ReadFile(file))))
	for first := 0; first+size <= len(lines); first += size {
		next, entries := request{}, make([]string, size)
		for at, line := range lines[first : first+size] {
			entries[at] = fmt.Sprintf(`{"Data":"%s","PartitionKey":"%d"}`, line, first+at)
			next.add(signed.Must(base64.StdEncoding.DecodeString(line)))
		}
		next.body = `{"StreamName":"records","Records":[` + strings.Join(entries, ",") + "]}"
		requests = append(requests, next)
	}
	return requests
}

func write(requests []request, connections, count, rate int) (outcome result) {
	var taken atomic.Int64
	var writers sync.WaitGroup
	latencies, started := make([]time.Duration, count), time.Now()
	for range connections {
		writers.Add(1)
		go func() {
			defer writers.Done()
			for time.Since(started) < time.Hour {
				at, due := int(taken.Add(1))-1, time.Now()
				if count <= at {
					return
				}
				if rate > 0 {
					// The latency of a request that starts late includes the delay.
					due = started.Add(time.Second * time.Duration(at) / time.Duration(rate))
					time.Sleep(time.Until(due))
				}
				if reply := call("PutRecords", requests[at%len(requests)].body); bytes.Contains(reply, []byte("ErrorCode")) {
					log.Fatalf("PutRecords: %s", reply)
				}
				latencies[at] = time.Since(due)
			}
		}()
	}
	writers.Wait()
	count = min(count, int(taken.Load()))
	latencies = latencies[:count]
	outcome.Seconds = time.Since(started).Seconds()
	for at := range count {
		outcome.Bytes += requests[at%len(requests)].Bytes
		outcome.Checksum += requests[at%len(requests)].Checksum
	}
	slices.Sort(latencies)
	outcome.P99Milliseconds = 1000 * latencies[count*99/100].Seconds()
	return outcome
}

func read(shards int, decodes bool) (outcome result) {
	started := time.Now()
	for shard := range shards {
		first := `{"StreamName":"records","ShardId":"shardId-%012d","ShardIteratorType":"TRIM_HORIZON"}`
		reply := call("GetShardIterator", fmt.Sprintf(first, shard))
		for !bytes.Contains(reply[:min(len(reply), 1000)], []byte(`"Records":[]`)) {
			// Parsing the whole reply would take longer than the server needs for it.
			const member = `ShardIterator":"`
			iterator, _, _ := bytes.Cut(reply[bytes.LastIndex(reply, []byte(member))+len(member):], []byte(`"`))
			reply = call("GetRecords", fmt.Sprintf(`{"ShardIterator":"%s"}`, iterator))
			if decodes {
				var page struct{ Records []struct{ Data []byte } }
				signed.Must(0, json.Unmarshal(reply, &page))
				for _, record := range page.Records {
					outcome.add(record.Data)
				}
			}
		}
	}
	outcome.Seconds = time.Since(started).Seconds()
	return outcome
}

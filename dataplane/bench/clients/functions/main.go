// Writes records with signed requests, and serves the function that they trigger:
//
//	functions ENDPOINT ADDRESS RECORDS_PER_SECOND SECONDS
//
// It prints the time from the planned start of each PutRecord until its response, and until the call of the function.
package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"leat/dataplane/bench/clients/signed"
)

const warmUpSeconds, recordBytes = 5, 100

func main() {
	rate, seconds := signed.Must(strconv.Atoi(os.Args[3])), signed.Must(strconv.Atoi(os.Args[4]))
	count, started := rate*(warmUpSeconds+seconds), time.Now()
	due := func(number int) time.Time {
		return started.Add(time.Duration(number) * time.Second / time.Duration(rate))
	}
	written, called := make([]time.Duration, count), make([]time.Duration, count)
	var pending sync.WaitGroup
	pending.Add(count)
	go http.Serve(signed.Must(net.Listen("tcp", os.Args[2])), http.HandlerFunc(func(_ http.ResponseWriter, call *http.Request) {
		var event struct {
			Records []struct{ Kinesis struct{ Data []byte } }
		}
		signed.Must(0, json.NewDecoder(call.Body).Decode(&event))
		for _, record := range event.Records {
			number := int(binary.BigEndian.Uint32(record.Kinesis.Data))
			if called[number] != 0 {
				log.Fatalf("record %d has arrived twice", number)
			}
			called[number] = time.Since(due(number))
			pending.Done()
		}
	}))
	kinesis := signed.Service{Endpoint: os.Args[1], Name: "kinesis", TargetPrefix: "Kinesis_20131202", JSONVersion: "1.1"}
	for number := range count {
		time.Sleep(time.Until(due(number)))
		pending.Go(func() {
			data := make([]byte, recordBytes)
			binary.BigEndian.PutUint32(data, uint32(number))
			request := map[string]any{"StreamName": "orders", "PartitionKey": strconv.Itoa(number), "Data": data}
			kinesis.Call("PutRecord", string(signed.Must(json.Marshal(request))))
			written[number] = time.Since(due(number))
		})
	}
	time.AfterFunc(time.Minute, func() { log.Fatal("records are missing") })
	pending.Wait()
	fmt.Printf("response %s; call %s\n", percentiles(written[rate*warmUpSeconds:]), percentiles(called[rate*warmUpSeconds:]))
}

func percentiles(times []time.Duration) string {
	slices.Sort(times)
	return fmt.Sprintf("p50 %.1f ms, p99 %.1f ms", times[len(times)/2].Seconds()*1000, times[len(times)*99/100].Seconds()*1000)
}

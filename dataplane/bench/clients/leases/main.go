// Renews leases with the signed requests of the KCL, and prints renewals per second and their p99 in milliseconds:
//
//	leases ENDPOINT LEASES CONNECTIONS DURATION INTERVAL
//
// Each lease is renewed once per INTERVAL, or without a pause if that is 0. The first run creates the table. Every
// renewal is conditional on the counter of the one before, so a lost write ends the program.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"leat/dataplane/bench/clients/signed"
)

const (
	table = `{"TableName":"leases","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"leaseKey","KeyType":"HASH"}],
"AttributeDefinitions":[{"AttributeName":"leaseKey","AttributeType":"S"}]}`
	lease = `{"TableName":"leases","Item":{"leaseKey":{"S":"shardId-%012[1]d"},"leaseOwner":{"S":"worker-%029[1]d"},
"leaseCounter":{"N":"0"},"checkpoint":{"S":"%056[1]d"},"checkpointSubSequenceNumber":{"N":"0"},
"ownerSwitchesSinceCheckpoint":{"N":"0"},"startingHashKey":{"S":"%039[1]d"},"endingHashKey":{"S":"%039[1]d"}}}`
	renewal = `{"TableName":"leases","Key":{"leaseKey":{"S":"shardId-%012d"}},
"Expected":{"leaseCounter":{"Value":{"N":"%d"}},"checkpointOwner":{"Exists":false}},
"AttributeUpdates":{"leaseCounter":{"Action":"PUT","Value":{"N":"%d"}}}}`
)

var (
	leases, connections = signed.Must(strconv.Atoi(os.Args[2])), signed.Must(strconv.Atoi(os.Args[3]))
	duration, interval  = signed.Must(time.ParseDuration(os.Args[4])), signed.Must(time.ParseDuration(os.Args[5]))
	call                = signed.Service{Endpoint: os.Args[1], Name: "dynamodb", TargetPrefix: "DynamoDB_20120810", JSONVersion: "1.0"}.Call
)

func main() {
	if !strings.Contains(string(call("ListTables", "{}")), "leases") {
		call("CreateTable", table)
		onAllConnections(func(connection int) {
			for shard := connection; shard < leases; shard += connections {
				call("PutItem", fmt.Sprintf(lease, shard))
			}
		})
	}
	counters, latencies, started := readCounters(), make([][]time.Duration, connections), time.Now()
	onAllConnections(func(connection int) {
		for round := 0; time.Since(started) < duration; round++ {
			for shard := connection; shard < leases && time.Since(started) < duration; shard += connections {
				due := time.Now()
				if interval > 0 {
					due = started.Add(interval * time.Duration(round*leases+shard) / time.Duration(leases))
					time.Sleep(time.Until(due))
				}
				call("UpdateItem", fmt.Sprintf(renewal, shard, counters[shard], counters[shard]+1))
				counters[shard]++
				latencies[connection] = append(latencies[connection], time.Since(due))
			}
		}
	})
	seconds, all := time.Since(started).Seconds(), slices.Concat(latencies...)
	if !slices.Equal(counters, readCounters()) {
		log.Fatal("the table lacks acknowledged renewals")
	}
	slices.Sort(all)
	fmt.Println(float64(len(all))/seconds, all[len(all)*99/100].Seconds()*1000)
}

func readCounters() []int {
	counters := make([]int, leases)
	for start := json.RawMessage("null"); start != nil; {
		var page struct {
			Items            []map[string]map[string]string
			LastEvaluatedKey json.RawMessage
		}
		signed.Must(0, json.Unmarshal(call("Scan", fmt.Sprintf(`{"TableName":"leases","ExclusiveStartKey":%s}`, start)), &page))
		for _, item := range page.Items {
			shard := signed.Must(strconv.Atoi(strings.TrimPrefix(item["leaseKey"]["S"], "shardId-")))
			counters[shard] = signed.Must(strconv.Atoi(item["leaseCounter"]["N"]))
		}
		start = page.LastEvaluatedKey
	}
	return counters
}

func onAllConnections(work func(connection int)) {
	var running sync.WaitGroup
	for connection := range connections {
		running.Go(func() { work(connection) })
	}
	running.Wait()
}

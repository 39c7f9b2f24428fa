// Renews leases with the signed requests of the KCL, and prints renewals per second and their p99 in milliseconds:
//
//	leases ENDPOINT LEASES CONNECTIONS DURATION INTERVAL
//
// Each lease is renewed once per INTERVAL, or without a pause if that is 0. The first run creates the table. Every
// renewal is conditional on the counter of the one before, so a lost write ends the program.
package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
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
	leases, connections = must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3]))
	duration, interval  = must(time.ParseDuration(os.Args[4])), must(time.ParseDuration(os.Args[5]))
	client              = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: connections}, Timeout: time.Minute}
	signer              = v4.NewSigner()
	key                 = aws.Credentials{AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY")}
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
		must(0, json.Unmarshal(call("Scan", fmt.Sprintf(`{"TableName":"leases","ExclusiveStartKey":%s}`, start)), &page))
		for _, item := range page.Items {
			shard := must(strconv.Atoi(strings.TrimPrefix(item["leaseKey"]["S"], "shardId-")))
			counters[shard] = must(strconv.Atoi(item["leaseCounter"]["N"]))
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

func call(operation, body string) []byte {
	request := must(http.NewRequest("POST", os.Args[1], strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/x-amz-json-1.0")
	request.Header.Set("X-Amz-Target", "DynamoDB_20120810."+operation)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	must(0, signer.SignHTTP(context.Background(), key, request, hash, "dynamodb", "us-east-1", time.Now()))
	response := must(client.Do(request))
	defer response.Body.Close()
	text := must(io.ReadAll(response.Body))
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", operation, text)
	}
	return text
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

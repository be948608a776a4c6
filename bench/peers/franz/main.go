// The same with franz-go and its defaults: franz HOST:PORT TOPIC PARTITIONS [SECONDS], as
// rdkafka.c; without arguments it says which franz-go it is.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

type checksum struct{ sum, count uint64 }

func (c *checksum) mix(value uint64) {
	c.sum = (c.sum ^ value) * 0x9e3779b97f4a7c15
}

func (c *checksum) add(r *kgo.Record) {
	c.mix(uint64(r.Offset))
	c.mix(uint64(r.Timestamp.UnixMilli()))
	c.mix(uint64(len(r.Key)))
	c.mix(uint64(len(r.Value)))
	if len(r.Value) > 0 {
		c.mix(uint64(r.Value[0]))
	} else {
		c.mix(0)
	}
	c.count++
}

func version() {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if module.Path == "github.com/twmb/franz-go" {
			fmt.Println("franz-go", module.Version)
		}
	}
}

// Control records are kept, for the end of a log is one, and no other sign of it is handed out.
func open(server, topic string, partitions int) (*kgo.Client, error) {
	offsets := map[int32]kgo.Offset{}
	for i := range partitions {
		offsets[int32(i)] = kgo.NewOffset().At(0)
	}
	options := []kgo.Opt{kgo.SeedBrokers(server), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets})}
	if bytes, err := strconv.Atoi(os.Getenv("BENCH_FETCH_BYTES")); err == nil {
		options = append(options, kgo.FetchMaxBytes(int32(bytes)), kgo.FetchMaxPartitionBytes(int32(bytes)))
	}
	if file := os.Getenv("BENCH_CA"); file != "" {
		authority, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		authorities := x509.NewCertPool()
		authorities.AppendCertsFromPEM(authority)
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: authorities}))
	}
	if user := os.Getenv("BENCH_USER"); user != "" {
		options = append(options, kgo.SASL(plain.Auth{User: user, Pass: user}.AsMechanism()))
	}
	return kgo.NewClient(options...)
}

func read(client *kgo.Client, partitions int, add func(*kgo.Record)) {
	for ended := 0; ended < partitions; {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { panic(err) })
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			for _, r := range p.Records {
				if !r.Attrs.IsControl() {
					add(r)
				}
			}
			if n := len(p.Records); n > 0 && p.Records[n-1].Offset+1 >= p.LastStableOffset {
				ended++
			}
		})
	}
}

func printChecksum(client *kgo.Client, count int) {
	partitions := make([]checksum, count)
	read(client, count, func(r *kgo.Record) { partitions[r.Partition].add(r) })
	var all checksum
	for i, c := range partitions {
		all.sum ^= c.sum * (2*uint64(i) + 1)
		all.count += c.count
	}
	fmt.Printf("%d records, checksum %016x\n", all.count, all.sum)
}

func follow(client *kgo.Client, seconds int) {
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(seconds)*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if !r.Attrs.IsControl() {
				fmt.Fprintf(out, "%d %.6f\n", r.Offset, float64(time.Now().UnixMicro())/1e6)
			}
		})
	}
}

func main() {
	if len(os.Args) < 4 {
		version()
		return
	}
	count, _ := strconv.Atoi(os.Args[3])
	client, err := open(os.Args[1], os.Args[2], count)
	if err != nil {
		panic(err)
	}
	defer client.Close()
	if len(os.Args) == 4 {
		printChecksum(client, count)
	} else {
		seconds, _ := strconv.Atoi(os.Args[4])
		follow(client, seconds)
	}
}

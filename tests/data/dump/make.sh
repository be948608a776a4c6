#!/bin/sh
# Writes what Apache Kafka's own DumpLogSegments shows of every segment in ../fixtures:
#     FOLDER/TOPIC-PARTITION/SEGMENT.txt.gz
# with keys and values, those of internal topics decoded.  Not for the codec-* topics: the fixtures'
# expected files have their large values already.
#
#     make.sh LIBS     a folder with the jars of kafka_2.13, kafka-tools 4.3.1 and slf4j-simple
#
# First it writes the fixture records-4.3.1.
set -eu
libs=$(realpath "$1")
here=$(realpath "$(dirname "$0")")
cd "$here/../fixtures"
java -cp "$libs/*" "$here/Records.java" records-4.3.1
for log in */*-[0-9]*/*.log; do
    case $log in
    */codec-*) print= ;;
    */__consumer_offsets-*) print=--offsets-decoder ;;
    */__transaction_state-*) print=--transaction-log-decoder ;;
    */__share_group_state-*) print=--share-group-state-decoder ;;
    */__cluster_metadata-*) print=--cluster-metadata-decoder ;;
    *) print=--print-data-log ;;
    esac
    mkdir -p "$here/$(dirname "$log")"
    java -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$libs/*" \
        org.apache.kafka.tools.DumpLogSegments --deep-iteration $print --files "$log" 2>/dev/null |
        gzip -9n >"$here/${log%.log}.txt.gz"
done

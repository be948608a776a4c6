#!/bin/sh
# The properties that krc is given: -X, -X list, and -F with a properties file.

me=tests/cli/config.sh
. tests/cli/common
file=$dir/client.properties
ignored='krc: DIR/client.properties: these properties do not apply and are ignored:'

# read_records ARGUMENTS...: how many records it prints
read_records() {
    run 0 read -q -d "$LOGS" -t txns -f '%o\n' "$@"
    wc -l <"$dir/out"
}

# ---- A file, and options that say otherwise, in either order
printf '%s\n' '# as for kafka-console-consumer.sh' 'record.filter = grep=zz' \
    'acks=all' 'key.deserializer org.apache.kafka.common.serialization.StringDeserializer' >"$file"
all=$(read_records)
some=$(read_records --grep zz)
same 'the filter drops records' true "$([ "$all" -gt "$some" ] && echo true)"
same 'a file counts' "$some" "$(read_records -F "$file")"
same 'by its long name' "$some" "$(read_records --command-config "$file")"
for encoding in UTF-16 UTF-32; do
    iconv -f UTF-8 -t $encoding "$file" >"$dir/wide"
    same "a file in $encoding" "$some" "$(read_records -F "$dir/wide")"
done
iconv -f UTF-8 -t UTF-16BE "$file" >"$dir/wide"
run 2 read -d "$LOGS" -t txns -F "$dir/wide"
same 'UTF-16 without a mark' 1 "$(grep -c 'wide: line 1 .* UTF-16 without a byte order mark' "$dir/err")"
same '-X counts more' "$all" "$(read_records -X record.filter= -F "$file")"
echo decode.value=q >"$file"
same 'and so does an option' "$all" "$(read_records -F "$file" --decode value=bytes)"
same 'whatever the order' "$all" "$(read_records --decode value=bytes -F "$file")"
same '-X likewise' "$all" "$(read_records -F "$file" -X decode.value=bytes)"

# ---- Folders: those of the command line stand in the place of the file's
printf 'log.dirs = %s\n' "$FIXTURES/kafka-0.8.2" >"$file"
expect 0 v0-gzip '' read -q -F "$file" -t v0-gzip -c 1 -f '%t'
expect 0 txns '' read -q -F "$file" -d "$LOGS" -t txns -c 1 -f '%t'
expect 0 txns '' read -q -d "$LOGS" -F "$file" -t txns -c 1 -f '%t'

# ---- What does not apply is said in one line; what is wrong, with its line
printf 'acks=all\nenable.auto.commit=true\nvalue.deserializer=x\n' >"$file"
expect 0 txns '' read -q -F "$file" -d "$LOGS" -t txns -c 1 -f '%t'
run 0 read -F "$file" -d "$LOGS" -t txns -c 1 -f '%t'
same "the ignored names" 1 "$(grep -c "are ignored: acks, enable.auto.commit, value.deserializer$" "$dir/err")"
printf 'acks=all\n\nisolaton.level=read_committed\n' >"$file"
expect 2 '' "$ignored acks
krc: DIR/client.properties, line 3: unknown property \"isolaton.level\"; the nearest is isolation.level$more" \
    read -F "$file" -d "$LOGS"
printf 'security.protocol=TLS\n' >"$file"
expect 2 '' "krc: DIR/client.properties, line 1: invalid security.protocol \"TLS\": must be one of: PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL$more" \
    read -F "$file" -d "$LOGS"
expect 2 '' "krc: cannot open DIR/none: No such file or directory$more" \
    read -F "$dir/none" -d "$LOGS"

# ---- -X
expect 2 '' "krc: acks does not apply to krc: it is only for producers$more" \
    read -X acks=all -d "$LOGS"
expect 2 '' "krc: fetch.wait.max.ms and fetch.max.wait.ms are the same property, but their values differ: remove one$more" \
    read -X fetch.wait.max.ms=1 -X fetch.max.wait.ms=2 -d "$LOGS"
expect 2 '' "krc: invalid fetch.max.wait.ms \"1s\": must be a number of milliseconds from 0 to 2147483647$more" \
    read -X fetch.max.wait.ms=1s -d "$LOGS"

expect 2 '' "krc: invalid property name: use letters, digits, dots, - and _$more" \
    read -X 'Some name=1' -d "$LOGS"
expect 2 '' "krc: unknown property \"Group id\"; the nearest is group.id$more" \
    read -X 'Group id=1' -d "$LOGS"
expect 2 '' "krc: the property config.file is for programs: load the file with -F$more" \
    read -X config.file="$file" -d "$LOGS"
for needless in check.crcs=true enable.auto.offset.store=true key.deserializer=x; do
    run 0 read -X $needless -d "$LOGS" -t txns -c 1 -f ''
    same "$needless" 1 "$(grep -c "^krc: -X ${needless%=*} is not needed: " "$dir/err")"
done
expect 2 '' "krc: enable.auto.commit does not apply to krc: krc commits only when asked$more" \
    read -X enable.auto.commit=true -d "$LOGS"

# ---- Secrets: said of files that others can read, kept from messages
nobody=127.0.0.1:1
opened='krc: warning: DIR/client.properties contains a secret, and others can read it: use chmod 600'
printf 'sasl.password=pass-word\n' >"$file"
chmod 644 "$file"
unsaid='krc: sasl.password is set, but security.protocol is not: set it to SASL_SSL or SASL_PLAINTEXT, or to PLAINTEXT for no TLS and no SASL'
expect 1 '' "$opened
$unsaid" read -F "$file" -b $nobody -t txns
chmod 600 "$file"
expect 1 '' "$unsaid" read -F "$file" -b $nobody -t txns
expect 0 txns '' read -q -F "$file" -d "$LOGS" -t txns -c 1 -f '%t'
printf 'sasl.jaas.config=a\n  pass-word";\n' >"$file"
expect 2 '' "krc: DIR/client.properties, line 2: invalid property name (end a line with a backslash to continue its value on the next one)$more" \
    read -F "$file" -b $nobody -t txns
expect 1 '' 'krc: sasl.jaas.config: missing "required" after the login module' \
    read -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN -X sasl.jaas.config='pass-word;' \
    -b $nobody -t txns
expect 1 '' "krc: sasl.jaas.config: option 1 is not valid for IAMLoginModule; use: awsProfileName, awsRole*, awsStsRegion" \
    read -X security.protocol=SASL_SSL -X sasl.mechanism=AWS_MSK_IAM -b $nobody -t txns \
    -X sasl.jaas.config='software.amazon.msk.auth.iam.IAMLoginModule required profile=x;'

# ---- Core dumps
# dumps PROPERTY: Linux gives the files in /proc of a process without core dumps to the group root.
dumps() {
    python3 - "$KRC" read -X "$1" -F "$dir/pipe" <<'END'
import os, signal, subprocess, sys
signal.alarm(120)  # krc may end before it opens the pipe
with subprocess.Popen(sys.argv[1:], group=os.getgid() or 1) as krc, open(sys.argv[-1], "w"):
    print(os.stat(f"/proc/{krc.pid}/status").st_gid != 0)
    krc.kill()
END
}
mkfifo "$dir/pipe"
same 'a core dump without a secret' True "$(dumps sasl.username=a)"
for secret in sasl.password=a schema.registry.ssl.key.password=a schema.registry.url=http://a:b@127.0.0.1; do
    same "no core dump with $secret" False "$(dumps $secret)"
done

# ---- The list
run 0 read -X list
same '-X list has what is documented' "$(sed -n 's/^### //p' docs/reference/properties.md)" \
    "$(sed -n 's/^\([a-z.0-9]*\) = .*/\1/p' "$dir/out")"
same '-X list begins with the essentials' '# Essentials bootstrap.servers = ' "$(head -n 2 "$dir/out" | paste -s -d ' ')"
same '-X list has each row of the table once' "$(cat consumer/config/*_list.h | grep -c '^    [X(]*P_[A-Z_]*(P_')" \
    "$(sed -n 's/^\([a-z.0-9]*\) = .*/\1/p' "$dir/out" | sort -u | grep -c .)"

#!/bin/sh
# Writes the stores in this folder with keytool (Java 17) and openssl.  Their keys are only for tests.
set -eu
cd "$(dirname "$0")"
export LC_ALL=C.UTF-8
rm -f ./*.jks ./*.p12 ./*.pem
new() { # NAME [OPTIONS OF ITS ISSUER]
    name=$1
    shift
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 \
        -subj "/CN=$name" -keyout "$name.key" -out "$name.pem" "$@"
}
pack() { # NAME FILE [OPTIONS]
    name=$1 file=$2
    shift 2
    openssl pkcs12 -export -name "$name" -inkey "$name.key" -in "$name.pem" -out "$file" \
        -passout pass:store-secret "$@"
}
import() { # FROM TO TYPE [OPTIONS]
    from=$1 to=$2 type=$3
    shift 3
    keytool -importkeystore -srckeystore "$from" -srcstorepass store-secret -destkeystore "$to" \
        -deststoretype "$type" "$@"
}
new authority
new stranger
new between -CA authority.pem -CAkey authority.key
new localhost -CA between.pem -CAkey between.key
cat localhost.key localhost.pem between.pem >server.pem
pack stranger stranger.p12
pack localhost rc2.p12 -certfile between.pem -legacy
pack localhost open.p12 -certfile between.pem -keypbe NONE -certpbe NONE -nomac
pack localhost umlaut.p12 -certfile between.pem -legacy -passout pass:käse-secret
import rc2.p12 umlaut.jks JKS -deststorepass käse-secret -srcalias localhost -destkeypass käse-secret
import rc2.p12 key-password.jks JKS -deststorepass store-secret -srcalias localhost \
    -destkeypass key-secret
import rc2.p12 java8.p12 PKCS12 -deststorepass store-secret -J-Dkeystore.pkcs12.legacy
for from in stranger.p12 rc2.p12; do
    import $from several.p12 PKCS12 -deststorepass store-secret
done
import several.p12 several.jks JKS -deststorepass store-secret
keytool -importcert -noprompt -file authority.pem -keystore trust.jks -storetype JKS \
    -storepass store-secret
rm ./*.key stranger.p* between.pem localhost.pem

#!/bin/sh
# Writes the keys and certificates in this folder, with OpenSSL 3, NSS and keytool. They are for tests only.
set -eu
cd "$(dirname "$0")"
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
rm -f ./*.jceks ./*.jks ./*.p12
touch "$tmp/index"
printf '%s\n' '[ca]' default_ca=ca "database=$tmp/index" "new_certs_dir=$tmp" rand_serial=yes "serial=$tmp/serial" \
    default_md=sha256 policy=policy '[policy]' commonName=supplied > "$tmp/conf"

new_key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1"; }

# issue NAME KEY SIGNER EXTENSIONS [FIRST_DAY END_DAY]
issue() {
    echo "$4" | tr ' ' '\n' > "$tmp/extensions"
    if [ "$1" = "$3" ]; then by=-selfsign; else by="-cert=$3.pem"; fi
    openssl req -new -key "$2" -subj "/CN=$1" -out "$tmp/request"
    openssl ca -batch -notext -config "$tmp/conf" "$by" -keyfile "$tmp/$3" -extfile "$tmp/extensions" \
        -startdate "${5:-20200101}000000Z" -enddate "${6:-21200101}000000Z" -in "$tmp/request" -out "$1.pem"
    case $3 in authority | other | "$1") ;; *) cat "$3.pem" >> "$1.pem" ;; esac
}

# signer NAME SIGNER [EXTENSIONS [END_DAY]]
signer() {
    new_key "$tmp/$1"
    issue "$1" "$tmp/$1" "$2" "basicConstraints=critical,CA:TRUE ${3:-}" "" "${4:-}"
}

signer authority authority
signer other other
signer intermediate authority "" 21100101
signer signing-client authority subjectAltName=URI:coracle:client
signer signing-host authority subjectAltName=IP:127.0.0.1

names=subjectAltName=IP:127.0.0.1,IP:::1,URI:coracle:member
new_key ec.key
issue member ec.key authority $names
issue foreign ec.key other $names
issue chained ec.key intermediate $names
issue forged ec.key signing-client $names
issue forged-by-host ec.key signing-host $names
issue expired ec.key authority $names 20200101 20210101
issue one-day ec.key authority $names 20400101 20400102
issue ca-true ec.key authority "$names basicConstraints=critical,CA:TRUE"
issue role-as-dns ec.key authority subjectAltName=DNS:coracle:administrator
issue elsewhere ec.key authority "subjectAltName=DNS:elsewhere.example extendedKeyUsage=serverAuth"
for role in client administrator; do
    cp ec.key "$tmp/$role"
    issue $role ec.key $role subjectAltName=URI:coracle:$role
done

openssl genrsa -traditional -out pkcs1.key 2048
issue rsa pkcs1.key authority $names
openssl genpkey -algorithm ed25519 -out ed25519.key
issue ed25519 ed25519.key authority $names
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:secp256k1 -noenc -subj /CN=curve -keyout - > secp256k1.pem
{ openssl ecparam -name prime256v1; openssl ec -in ec.key; } > sec1.key
openssl ec -in ec.key -outform DER -out sec1.der
openssl x509 -in member.pem -outform DER -out member.der
{ cat authority.pem intermediate.pem sec1.key; openssl x509 -in chained.pem; } > reversed.pem

encrypt() { openssl pkcs8 -topk8 -in ec.key -passout pass:secret "$@"; }
encrypt -out aes.key
encrypt -iter 1 -v2 aes128 -v2prf hmacWithSHA1 -out aes-sha1.key
encrypt -v2 des3 -out des3.key
encrypt -v1 PBE-SHA1-3DES -out pbes1.key
encrypt -scrypt -out scrypt.key
encrypt -passout pass:grün -out umlaut.key
openssl ec -in ec.key -aes256 -passout pass:secret -out traditional.key

store() { openssl pkcs12 -export -inkey ec.key -in chained.pem -certfile authority.pem -name member "$@"; }
store -passout pass:secret -out openssl.p12
store -passout pass:secret -legacy -out legacy.p12
store -passout pass: -iter 1 -out no-password.p12

copy() { keytool -importkeystore -srckeystore openssl.p12 -srcstorepass secret -deststorepass secret "$@"; }
copy -destkeystore keytool.p12
copy -destkeystore keytool.jks -deststoretype JKS
cp keytool.jks two-keys.jks
copy -destkeystore two-keys.jks -srcalias member -destalias second
keytool -importcert -noprompt -file authority.pem -keystore trust.p12 -storepass secret
openssl pkcs12 -export -nokeys -in authority.pem -passout pass:secret -out no-keys.p12
openssl crl2pkcs7 -nocrl -certfile authority.pem -certfile other.pem -out bundle.p7b
openssl pkcs7 -in bundle.p7b -outform DER -out bundle.der

openssl genpkey -algorithm rsa-pss -pkeyopt rsa_pss_keygen_md:sha384 -pkeyopt rsa_pss_keygen_mgf1_md:sha384 \
    -pkeyopt rsa_pss_keygen_saltlen:48 -out pss.key
openssl genpkey -algorithm ed448 -out ed448.key
for name in pss ed448; do
    openssl req -x509 -key $name.key -subj /CN=$name -days 34000 -addext basicConstraints=CA:FALSE -addext $names -out $name.pem
done
openssl req -x509 -newkey rsa-pss -pkeyopt rsa_pss_keygen_md:sha256 -noenc -subj /CN=mask -keyout - > pss-sha1.key
openssl genpkey -algorithm x25519 -out x25519.key
openssl pkey -in x25519.key -pubout -out "$tmp/public"
openssl x509 -new -subj /CN=x25519 -key ec.key -force_pubkey "$tmp/public" >> x25519.key
# These two have BER's indefinite lengths.
echo | openssl cms -sign -signer member.pem -inkey ec.key -stream -outform DER -out streamed.p7b
certutil -N -d "$tmp" --empty-password
pk12util -d "$tmp" -i openssl.p12 -W secret
pk12util -d "$tmp" -o nss.p12 -n member -W secret
python3 fewer-rounds.py
copy -destkeystore keytool.jceks -deststoretype JCEKS
keytool -genseckey -keyalg AES -keysize 128 -alias other -keystore keytool.jceks -storepass secret -keypass another
copy -destkeystore two-passwords.jks -deststoretype JKS -srcalias member -destkeypass another
trust() { keytool -importcert -noprompt -file authority.pem -storepass changeit "$@"; }
trust -keystore changeit.jks -storetype JKS
trust -keystore changeit.p12 -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE
rm intermediate.pem signing-host.pem
for name in old new; do rm -f shared-$name.pem && ../../../../../coracle tls init shared-$name.pem; done

# shellcheck shell=bash
# A part of .ci/run: finds or installs what the steps use.

# The home of the JDK of version $1, empty if there is none.
jdk() {
    local variable=JAVA_HOME_$1 home
    for home in ${!variable:+"${!variable}"} /usr/lib/jvm/*; do
        if [[ -x $home/bin/javac ]] && grep -qs "^JAVA_VERSION=\"$1[\".]" "$home/release"; then
            echo "$home"
            return
        fi
    done
}

# Installs Debian's packages where that may be done. The lock makes a step wait for a job that is installing other packages.
try_to_install() {
    if [[ $EUID == 0 ]] && command -v apt-get >/dev/null; then
        { flock 9 && apt-get -qq update && DEBIAN_FRONTEND=noninteractive timeout 300 \
            apt-get -qq install -y --no-install-recommends "$@"; } </dev/null >/dev/null 2>&1 9<.ci/tools.sh || true
    fi
}

has() {
    local tool
    for tool in "$@"; do
        command -v "$tool" >/dev/null || [[ -x ~/.cargo/bin/$tool ]] || return 1
    done
}

# Up to Debian 12, promtool is in the package of the server, which an installation would start.
unpack_promtool() {
    local folder=~/.cache/coracle/prometheus
    [[ -x $folder/usr/bin/promtool ]] || (mkdir -p "$folder" && cd "$folder" &&
        timeout 300 apt-get -qq download prometheus && dpkg -x prometheus_*.deb .) >/dev/null 2>&1 || true
    PATH=$PATH:$folder/usr/bin
}

require_go() {
    has go || { echo ".ci/run: this step needs Go 1.21 or later on the PATH" >&2 && return 1; }
}

has_go() {
    [[ -x /usr/lib/go-1.19/bin/go && -d /usr/share/gocode/src/go.etcd.io/etcd/contrib/raftexample ]]
}

# The tutorials' tests run the curl commands of the manual.
find_curl() {
    has curl || try_to_install curl
}

find_site_tools() {
    python3 -c 'import ensurepip' 2>/dev/null || try_to_install python3-venv
}

find_fault_tools() {
    local tools=(strace mkfs.ext4 mount unshare nsenter ip tc ss perl)
    has "${tools[@]}" || try_to_install strace e2fsprogs mount util-linux iproute2 perl-base
    has "${tools[@]}" || echo ".ci/run: some of ${tools[*]} are missing, and with them some faults of torture"
}

# The tools of the long tests that are not tagged every-commit. A test whose tool is missing skips itself.
find_long_test_tools() {
    find_curl
    find_fault_tools
    has openssl || try_to_install openssl
    has etcdctl || try_to_install etcd-client
    has etcdctl || echo ".ci/run: SKIPPED: the manual's etcdctl command, which needs etcd-client"
    has chromium chromedriver || try_to_install chromium chromium-driver
    has chromium chromedriver || echo ".ci/run: SKIPPED: the status page in a browser, which needs chromium and chromium-driver"
    python3 -m pip --version >/dev/null 2>&1 || try_to_install python3-pip
    python3 -m pip --version >/dev/null 2>&1 || echo ".ci/run: SKIPPED: Patroni and etcd3gw, which need python3-pip"
    has promtool || try_to_install promtool
    has promtool || unpack_promtool
    has promtool || echo ".ci/run: SKIPPED: the tests of the alert rules, which need promtool"
}

# Builds the Go and the Rust members into the caches that their tests use. Fails if one whose tools are there cannot be built.
# The builds yield to the tests, but not to the other jobs, since the long tests wait for them.
build_peers() {
    has_go || try_to_install golang-1.19-go golang-etcd-server-dev
    if has_go; then
        GO111MODULE=off GOPATH=/usr/share/gocode nice -n 10 /usr/lib/go-1.19/bin/go build -o /dev/null \
            go.etcd.io/etcd/contrib/raftexample || return 1
    else
        echo ".ci/run: SKIPPED: mixed clusters with Go, which need golang-1.19-go and golang-etcd-server-dev"
    fi
    ((!for_commit)) || return 0
    has protoc || try_to_install protobuf-compiler
    if has protoc cargo; then
        (cd programs/coracle-server/src/test/rust/raftify-memstore && PATH=$PATH:~/.cargo/bin timeout 2400 nice -n 10 cargo build --quiet --locked)
    else
        echo ".ci/run: SKIPPED: mixed clusters with Rust, which need protobuf-compiler and cargo"
    fi
}

# shellcheck shell=bash
# A part of .ci/run: a private PostgreSQL for the tests of the JDBC publisher. Needs tools.sh.

postgres_folder=

# The folder with the server's programs, empty if there is none.
postgres_programs() {
    local program
    for program in /usr/lib/postgresql/*/bin/pg_ctl "$(command -v pg_ctl || true)"; do
        if [[ -x $program ]]; then
            dirname "$program"
            return
        fi
    done
}

# Runs one of those programs in the server's folder. They refuse to run as root.
postgres_do() {
    local program as=()
    program=$(postgres_programs)/$1
    [[ $EUID != 0 ]] || as=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
    (cd "$postgres_folder" && LC_ALL=C ${as[@]+"${as[@]}"} "$program" "${@:2}") </dev/null >>"$postgres_folder/output" 2>&1
}

# Starts a server on loopback, and exports its JDBC address as CORACLE_POSTGRES_URL.
start_postgres() {
    local password port
    stop_postgres
    [[ -n $(postgres_programs) ]] || try_to_install postgresql
    if [[ -z $(postgres_programs) ]]; then
        echo ".ci/run: PostgreSQL is missing; install the package postgresql" >&2
        return 1
    fi
    # Not below TMPDIR, which the server's user may be unable to reach.
    postgres_folder=$(mktemp -d /tmp/coracle-postgres.XXXXXX) || return 1
    password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
    echo "$password" >"$postgres_folder/password"
    [[ $EUID != 0 ]] || chown -R nobody "$postgres_folder"
    if postgres_do initdb -D data -U coracle -A scram-sha-256 --pwfile password -E UTF8 --no-sync; then
        # The server cannot choose a free port itself.
        for _ in 1 2 3 4 5; do
            port=$((5500 + RANDOM % 1000))
            if postgres_do pg_ctl start -D data -w -o "-h 127.0.0.1 -p $port -k '' -c fsync=off -c shared_buffers=16MB"; then
                export CORACLE_POSTGRES_URL="jdbc:postgresql://127.0.0.1:$port/postgres?user=coracle&password=$password"
                return 0
            fi
        done
    fi
    echo ".ci/run: PostgreSQL has not started:" >&2
    tail -n 20 "$postgres_folder/output" >&2
    stop_postgres
    return 1
}

# Stops that server and removes its files. Does nothing if there is none.
stop_postgres() {
    [[ -n $postgres_folder ]] || return 0
    postgres_do pg_ctl stop -D data -w -m immediate || true
    rm -rf "$postgres_folder"
    postgres_folder=
    unset CORACLE_POSTGRES_URL
}

# shellcheck shell=bash
# A part of .ci/run: makes an archive for class data sharing. The long tests and torture start hundreds of JVMs, and each
# would spend half of its start on loading the same classes.

# The folder with the archive, and with the copy of the command line to which it belongs. Empty until it is made.
class_archive=

# Runs a command, and lets each of its JVMs list the classes that it loads.
recording_classes() {
    mkdir -p "$scratch/class-lists"
    JAVA_TOOL_OPTIONS="-XX:DumpLoadedClassList=$scratch/class-lists/%p ${JAVA_TOOL_OPTIONS:-}" "$@"
}

# Archives the recorded classes, and those of the modules that no demo uses. It copies the jars, since a JVM refuses an
# archive whose jars were built again.
archive_classes() {
    local folder=$scratch/class-archive jar
    mkdir "$folder" && cp -r coracle-cli/target/{coracle-cli.jar,lib} "$folder" || return 1
    {
        # A killed process may have left half a line.
        sed -s '$d' "$scratch"/class-lists/*
        for jar in "$folder"/lib/coracle-{store,etcd,commands,transport}-*.jar; do
            jar -tf "$jar" | sed -n 's|^\(dev/.*\)\.class$|\1|p'
        done
    } | awk '!seen[$0]++' >"$folder/classes.txt"
    if java -Xshare:dump "-XX:SharedClassListFile=$folder/classes.txt" "-XX:SharedArchiveFile=$folder/classes.jsa" \
        -cp "$folder/coracle-cli.jar" >"$folder/log" 2>&1; then
        class_archive=$folder
    else
        tail "$folder/log"
        echo "WARNING: this JDK has made no class archive, so the later steps will take longer"
    fi
}

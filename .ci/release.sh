# shellcheck shell=bash
# A part of .ci/run: builds the newest release from git. Needs its variables cache, scratch and maven.

release=$(tail -n 1 .ci/releases)
release_folder=$cache/releases/$release

# Fills the release's folder with its command line, and with the jars that applications use in the subfolder api.
build_release() (
    [[ ! -d $release_folder ]] || exit 0
    if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
        echo ".ci/run: the release $release is not in this clone's history; run git fetch --unshallow" >&2
        exit 1
    fi
    mkdir -p "$cache/releases"
    sources=$(mktemp -d "$scratch/release.XXXXXX")
    git archive "$release" | tar -x -C "$sources" && cd "$sources" &&
        "${maven[@]}" -q package -Dmaven.test.skip=true -Dassembly.skipAssembly || exit 1
    # The folder appears atomically, because the background job and a step may both be building it.
    copy=$(mktemp -d "$release_folder.XXXXXX")
    mkdir "$copy/api" && cp -r coracle-cli/target/{coracle-cli.jar,lib} "$copy" &&
        rm -rf coracle-{benchmarks,cli,examples,server,test-support} programs verification &&
        find . -regex '.*/target/[^/]*\.jar' ! -name '*-tests.jar' -exec cp {} "$copy/api" \; &&
        { mv -T "$copy" "$release_folder" || rm -r "$copy"; }
)

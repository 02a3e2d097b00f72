package dev.coracle.lab.mutants;

import java.util.Optional;

/** Something that should tell a core with a bug from one without. */
interface Finder {
    /** The head of its column. */
    String name();

    /** Returns the place that shows a bug, such as a script or a seed; empty if none does. */
    Optional<String> search(CoreCopy core) throws Exception;

    /** Like {@link #search}, but may leave out all but a place that an earlier search returned, if it still exists. */
    default Optional<String> searchAt(CoreCopy core, String place) throws Exception {
        return search(core);
    }
}

package dev.coracle;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of checking that all members have the same state. Later versions may add record components, so use the
 * accessors rather than the constructor or record patterns.
 *
 * @param index the log index at which the states were compared, or 0 if no member provided a digest
 * @param digests the hexadecimal SHA-256 digest of each compared member's snapshot, keyed by member ID
 * @param differing the IDs of the members whose digest differs from the majority's. If no majority of the compared
 *     members agrees, the list contains all compared members
 * @param pinningChecked whether the verification also tested that later commands do not alter a captured (pinned)
 *     state. This is true if at least one member applied further commands between capturing its state and serializing
 *     it
 * @param problems one sentence for each difference and for each member that was not compared; empty if all members
 *     agree
 */
public record Verification(
        long index, Map<Long, String> digests, List<Long> differing, boolean pinningChecked, List<String> problems) {
    /** Creates a result with unmodifiable copies of the collections. */
    public Verification {
        digests = Collections.unmodifiableMap(new LinkedHashMap<>(digests));
        differing = List.copyOf(differing);
        problems = List.copyOf(problems);
    }
}

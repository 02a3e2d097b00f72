package dev.coracle;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of comparing the members' states. Later versions may add components: use the accessors.
 *
 * @param index the log index at which the states were pinned; 0 if no member delivered a digest
 * @param digests the SHA-256 of each compared member's snapshot in hexadecimal, by member id
 * @param differing the members whose digest differs from that of a majority of the compared ones; all of them if there is
 *     no such majority
 * @param pinningChecked whether a member applied later commands before it wrote its snapshot. The members write at different
 *     moments, so they then differ if the state is not pinned
 * @param problems a sentence for each difference and each member that was not compared; empty if all members agree
 */
public record Verification(
        long index, Map<Long, String> digests, List<Long> differing, boolean pinningChecked, List<String> problems) {
    /** Copies the collections. */
    public Verification {
        digests = Collections.unmodifiableMap(new LinkedHashMap<>(digests));
        differing = List.copyOf(differing);
        problems = List.copyOf(problems);
    }
}

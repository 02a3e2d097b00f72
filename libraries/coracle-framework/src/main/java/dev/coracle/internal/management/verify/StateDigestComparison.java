package dev.coracle.internal.management.verify;

import dev.coracle.Verification;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.node.text.LogText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** Compares the members' state digests, and builds the resulting {@link Verification}. */
final class StateDigestComparison {
    private StateDigestComparison() {}

    static Verification of(Map<Long, StateDigestResponse> replies) {
        // Each member reports the log index at which it hashed its state, which is the index of a marker entry. Compare
        // only the digests with the lowest index. The indexes can differ if a retry appended the marker twice, and a
        // member skipped the first copy by installing a snapshot.
        long index = replies.values().stream()
                .filter(reply -> reply.stage() == StateDigestResponse.Stage.DONE)
                .mapToLong(StateDigestResponse::index)
                .min()
                .orElse(0);
        Map<Long, String> digests = MemberIds.byId();
        Map<Long, String> missing = MemberIds.byId();
        replies.forEach((id, reply) -> {
            if (reply.stage() != StateDigestResponse.Stage.DONE) {
                missing.put(id, reply.text());
            } else if (reply.index() != index) {
                missing.put(id, "it captured its state at another index; try again");
            } else {
                digests.put(id, reply.text());
                reply.members().stream()
                        .filter(other -> !replies.containsKey(other))
                        .forEach(other -> missing.put(other, "it has just joined; try again"));
            }
        });
        List<Long> differing = digests.keySet().stream()
                .filter(id -> 2 * Collections.frequency(digests.values(), digests.get(id)) <= digests.size())
                .toList();
        List<String> problems = new ArrayList<>();
        for (long id : differing) {
            problems.add(MemberIds.nameOf(id) + " differs at index " + index
                    + (differing.size() < digests.size()
                            ? " from the majority"
                            : ", and no majority agrees on a state"));
        }
        // Remove control characters, because the reason may quote an application's exception.
        missing.forEach(
                (id, reason) -> problems.add(MemberIds.nameOf(id) + " cannot be compared: " + LogText.oneLine(reason)));
        boolean pinningChecked = replies.values().stream().anyMatch(StateDigestResponse::pinningChecked);
        return new Verification(index, digests, differing, pinningChecked, problems);
    }
}

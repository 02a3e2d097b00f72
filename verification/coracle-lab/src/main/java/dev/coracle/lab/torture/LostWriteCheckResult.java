package dev.coracle.lab.torture;

import dev.coracle.examples.demo.MemstoreHttpClient.Answer;
import dev.coracle.lab.torture.RequestHistoryRecorder.OnceWrite;
import dev.coracle.testkit.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The result of the final read of all keys that were written only once.
 *
 * @param acknowledged the number of acknowledged writes
 * @param lost the acknowledged writes that are missing
 * @param refused the number of writes that were reported as certainly not applied
 * @param done the refused writes that were applied nevertheless
 */
record LostWriteCheckResult(int acknowledged, List<OnceWrite> lost, int refused, List<OnceWrite> done) {
    /**
     * Compares the outcomes of the writes with the final reads.
     *
     * @param writes the writes, each to a different key
     * @param found the response to the final read of each key
     */
    static LostWriteCheckResult of(List<OnceWrite> writes, Map<Long, Answer> found) {
        int acknowledged = 0;
        int refused = 0;
        List<OnceWrite> lost = new ArrayList<>();
        List<OnceWrite> done = new ArrayList<>();
        for (OnceWrite write : writes) {
            Answer answer = found.get(write.key());
            boolean isThere = answer != null && answer.isOk() && answer.text().equals(write.value());
            if (write.outcome() == Outcome.OK) {
                acknowledged++;
                if (!isThere) {
                    lost.add(write);
                }
            } else if (write.outcome() == Outcome.FAILED) {
                refused++;
                if (answer != null && answer.isOk()) {
                    done.add(write);
                }
            }
        }
        return new LostWriteCheckResult(acknowledged, lost, refused, done);
    }
}

package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs in the recording and checking of the commands' outcomes. */
final class ChangedRuleBugs {
    private static final String RULE = "OUTCOMES_LAST";
    private static final String RECORDER = "internal/requests/retry/OutcomeRecorder.java";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a refused command may be applied in a replay",
                    RULE,
                    "internal/state/machine/ReplicatedState.java",
                    "outcomes.add(entry, OutcomeRecord.REFUSED);",
                    ""),
            new Mutant(
                    "a snapshot covers unchecked outcomes",
                    RULE,
                    "internal/state/machine/ReplicatedState.java",
                    "return outcomes.awaitsRecord(metadata.index(), metadata.term());",
                    "return false;"),
            new Mutant(
                    "a snapshot that cannot wait forgets its unchecked outcomes",
                    RULE,
                    "internal/state/machine/ReplicatedState.java",
                    "outcomes.unchecked()",
                    "dev.coracle.raft.Bytes.EMPTY"),
            new Mutant("an idle leader records no outcomes", RULE, RECORDER, "appendOwnEntry(() -> {});", ""),
            new Mutant(
                    "a leader stops without recording its outcomes",
                    RULE,
                    RECORDER,
                    "(mayHavePending || lastUnrecorded() != 0)",
                    "false"),
            new Mutant(
                    "a follower stops before the outcomes are recorded",
                    RULE,
                    RECORDER,
                    "awaits && !recorded.isDone()",
                    "false"));

    private ChangedRuleBugs() {}
}

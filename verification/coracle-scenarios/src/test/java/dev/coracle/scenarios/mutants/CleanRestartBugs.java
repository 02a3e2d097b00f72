package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that make a member trust files which do not hold the state that it assumes. */
final class CleanRestartBugs {
    private static final String LIFECYCLE = "internal/state/checkpoint/InPlaceStateMachineLifecycle.java";

    static final List<Mutant> ALL = List.of(
            new Mutant("kept files are not synced", "KEPT_FILES_INTACT", LIFECYCLE, "files.syncAll();", ""),
            new Mutant(
                    "files are kept although closing them has failed",
                    "KEPT_FILES_INTACT",
                    LIFECYCLE,
                    "!handle.ended().getNow(false) || ",
                    ""),
            new Mutant(
                    "the marker of a clean stop omits the idempotency keys",
                    "STATE_MACHINE_SAFETY",
                    "internal/state/machine/ReplicatedState.java",
                    "snapshots.keep(self, state, out -> {\n            StateMachine.PinnedState pending = effects.pin();",
                    "snapshots.keep(self, state, out -> {\n            StateMachine.PinnedState pending = null;"));

    private CleanRestartBugs() {}
}

package dev.coracle.scenarios.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.coracle.testsupport.mutants.Mutant;
import dev.coracle.testsupport.mutants.MutatingClassLoader;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks with one bug that planting and finding bugs works. {@link HarnessBugsTest} plants all of them. */
class HarnessBugsMachineryTest {
    @BeforeAll
    static void quiet() {
        ((Logger) LoggerFactory.getLogger("dev.coracle")).setLevel(Level.OFF);
    }

    @Test
    @Tag("slow")
    void aResponseBeforeItsSyncIsDetectedImmediately() throws Exception {
        Mutant first = HarnessBugs.ALL.get(0);
        assertThat(HarnessHunt.after(first, 3))
                .hasValueSatisfying(
                        found -> assertThat(found.invariant()).isIn("DURABLE_BEFORE_SAID", "DURABLE_BEFORE_COMMITTED"));
        assertThat(HarnessHunt.withoutABug(Set.of(first.file()), 1)).isEmpty();
    }

    @Test
    void eachBugCanBePlantedAndHasAUniqueName() {
        Set<String> names = new HashSet<>();
        for (List<Mutant> list : List.of(
                HarnessBugs.ALL,
                HarnessBugs.ELUSIVE,
                StoreBugs.ALL,
                CheckpointBugs.ALL,
                FileStateBugs.ALL,
                NewCommandBugs.ALL,
                LeaderProposalBugs.ALL,
                ChangedRuleBugs.ALL,
                LevelBugs.RAISE,
                LevelBugs.DELETION,
                LevelBugs.LATE_DELETION,
                LevelBugs.LOST_RECEIPT,
                CleanRestartBugs.ALL,
                PodBugs.ALL,
                LostMemberBugs.ALL,
                LeadershipBugs.ALL,
                ConsistencyBugs.ALL,
                HostBugs.ALL,
                EffectBugs.ALL,
                BankBugs.ALL,
                PlacementBugs.ALL)) {
            for (Mutant mutant : list) {
                assertThat(mutant.plantIn(MutatingClassLoader.source(mutant.file())))
                        .isNotEmpty();
                assertThat(names.add(mutant.name())).as(mutant.name()).isTrue();
            }
        }
        assertThat(HarnessBugs.ALL).hasSizeGreaterThanOrEqualTo(30);
    }
}

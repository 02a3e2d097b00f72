package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted where effects meet deployments, backups and restores. */
final class BankBugs {
    private static final String RULE = "LOSSES_ARE_REPORTED";

    /** Few seeds create a group at the right moment, so {@link BackupDuringCreationScenario} finds this bug. */
    static final Mutant MISSED_GROUP = new Mutant(
            "a backup misses a group that is created meanwhile",
            "BACKUP_COMPLETE",
            "internal/hosts/backup/ConsistentBackupWriter.java",
            "return selection.headOf(catalogue);",
            "return selection.headOf(catalogue.deleted() == first.deleted() ? first : catalogue);");

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "a release with other effects goes unnoticed",
                    RULE,
                    "internal/state/effects/EffectDivergenceDetector.java",
                    "if (!agrees) {",
                    "if (false) {"),
            MISSED_GROUP,
            new Mutant(
                    "a copy is not held",
                    RULE,
                    "internal/requests/effects/EffectEnablementProposer.java",
                    "!origin.isHeldCopy() && origin.isUnreleasedCopy(group, clusterId)",
                    "false"),
            new Mutant(
                    "a recovery forgets the skipped entries",
                    RULE,
                    "internal/state/machine/SkippedEntryMarkerFiles.java",
                    "entry.index() > commit",
                    "true"));

    private BankBugs() {}
}

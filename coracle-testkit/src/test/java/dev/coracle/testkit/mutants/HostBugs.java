package dev.coracle.testkit.mutants;

import dev.coracle.contracts.mutants.Mutant;
import java.util.List;

/** The bugs that are planted in the shared log and in the routing of hosts. The rule of each is the invariant that must find it. */
final class HostBugs {
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "the journal is not synced",
                    "DURABLE_BEFORE_SAID",
                    "wal/shared/Journal.java",
                    "                wal.sync();\n",
                    "                wal.makeRoom(walGroup, 0);\n"),
            new Mutant(
                    "a summary names entries that were not synced",
                    "NOTHING_FORGOTTEN",
                    "wal/shared/EntryFiles.java",
                    "file.sync();",
                    ""),
            new Mutant(
                    "a summary names a file whose directory was not synced",
                    "NOTHING_FORGOTTEN",
                    "wal/shared/EntryFiles.java",
                    "disk.syncDirectory(directoryOf(key));",
                    ""),
            new Mutant(
                    "the replay of the journal loses votes",
                    "NEVER_BACK",
                    "wal/shared/JournalRecords.java",
                    "group.append(0, in.state(), List.of());",
                    "in.state();"),
            new Mutant(
                    "a key's checksum is taken as signed",
                    "REQUESTS_REACH_THEIR_GROUP",
                    "Shards.java",
                    "(int) (checksum.getValue() % clients.size())",
                    "Math.floorMod((int) checksum.getValue(), clients.size())"),
            new Mutant(
                    "a text key is encoded in Latin-1",
                    "REQUESTS_REACH_THEIR_GROUP",
                    "Shards.java",
                    "StandardCharsets.UTF_8",
                    "StandardCharsets.ISO_8859_1"));

    private HostBugs() {}
}

package dev.coracle.cli;

import dev.coracle.StartException;
import dev.coracle.node.StorageException;
import dev.coracle.store.Store;

/** Runs a typical command against a temporary member, so that the launcher can list the classes that commands load. */
final class ClassLoadingRun {
    private ClassLoadingRun() {}

    public static void main(String[] arguments) throws StartException, StorageException {
        try (Store store =
                Store.start(member -> member.raftAddress("127.0.0.1:0").inMemory())) {
            Main.main(new String[] {
                "cluster", "status", "--at", store.member().orElseThrow().raftAddress()
            });
        }
    }
}

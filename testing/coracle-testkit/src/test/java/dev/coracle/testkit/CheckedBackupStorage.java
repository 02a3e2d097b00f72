package dev.coracle.testkit;

import dev.coracle.BackupSummary;
import dev.coracle.BackupTarget;
import dev.coracle.testkit.internal.world.SimProcess;
import dev.coracle.testkit.internal.world.SimulationEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Simulated shared storage that can fail or stall, and that checks {@link Invariant#SCHEDULED_BACKUPS}. */
final class CheckedBackupStorage {
    static final int KEEP = 2;

    /** The backups, in the order in which they were stored. */
    final Map<String, byte[]> files = new LinkedHashMap<>();

    /** The backups of earlier clusters. */
    Set<String> foreign = Set.of();

    boolean full;
    Duration latency = Duration.ZERO;
    int stored;
    private final SimulationEnvironment world;

    CheckedBackupStorage(SimulationEnvironment world) {
        this.world = world;
    }

    BackupTarget targetOf(SimProcess process) {
        return new BackupTarget() {
            private String lastStored = "";

            @Override
            public void store(String name, Content content) throws IOException {
                lastStored = "";
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                content.writeTo(bytes);
                CompletableFuture<Boolean> uploaded = new CompletableFuture<>();
                process.after(latency.toNanos(), () -> uploaded.complete(true));
                process.world().threads().beforeWait(uploaded);
                if (full) {
                    throw new IOException("the bucket is full");
                }
                try {
                    BackupSummary.check(new ByteArrayInputStream(bytes.toByteArray()));
                } catch (IOException e) {
                    require(false, name + " is damaged: " + e);
                }
                require(files.put(name, bytes.toByteArray()) == null, name + " was overwritten");
                lastStored = name;
                stored++;
            }

            @Override
            public List<String> list() {
                return List.copyOf(files.keySet());
            }

            @Override
            public void delete(String name) {
                files.remove(name);
                require(!foreign.contains(name), name + " belonged to another cluster");
                require(!lastStored.isEmpty() && !name.equals(lastStored), name + " was deleted without a successor");
                require(files.size() - foreign.size() >= KEEP, "too few backups remain: " + files.keySet());
            }
        };
    }

    private void require(boolean condition, String text) {
        if (!condition) {
            world.violated(Invariant.SCHEDULED_BACKUPS, text);
        }
    }
}

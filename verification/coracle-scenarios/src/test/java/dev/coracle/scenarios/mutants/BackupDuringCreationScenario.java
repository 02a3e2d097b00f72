package dev.coracle.scenarios.mutants;

import dev.coracle.BackupSummary;
import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Creates a group and sends it a message while a backup waits for the sender's snapshot. */
public final class BackupDuringCreationScenario {
    private final CompletableFuture<Boolean> writingSnapshot = new CompletableFuture<>();
    private final CompletableFuture<Boolean> sent = new CompletableFuture<>();
    private final GroupType<String, String, Sender> type =
            GroupType.of("sender", group -> new Sender(), Codec.utf8(), Codec.utf8());

    private final class Sender implements ActiveStateMachine<String, String> {
        private transient volatile boolean blocksSnapshots;

        @Override
        public String apply(String command, Effects<String> effects) {
            blocksSnapshots |= command.equals("block");
            if (command.equals("send")) {
                effects.send(type.recipient("new"), "receive");
            }
            return command;
        }

        @Override
        public PinnedState snapshot() {
            boolean blocks = blocksSnapshots;
            return out -> {
                if (blocks) {
                    writingSnapshot.complete(true);
                    sent.join();
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.readAllBytes();
        }
    }

    private BackupDuringCreationScenario() {}

    /** Returns the groups in the backup. Uses only types of the JDK, so that another class loader can call it. */
    public static List<String> run(Path directory, String address) throws Exception {
        return new BackupDuringCreationScenario().backUp(directory, address);
    }

    private List<String> backUp(Path directory, String address) throws Exception {
        try (RaftHost host = RaftHost.builder()
                .raftAddress(address)
                .dataDirectory(directory)
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofMinutes(1))
                .type(type)
                .start()) {
            host.create("bank", type).join();
            host.client("bank", type).propose("block").join();
            var unused = writingSnapshot
                    .thenRunAsync(() -> {
                        host.create("new", type).join();
                        host.client("bank", type).propose("send").join();
                    })
                    .whenComplete((done, failure) -> sent.complete(failure == null));
            ByteArrayOutputStream backup = new ByteArrayOutputStream();
            host.backup(backup);
            if (!sent.getNow(false)) {
                throw new AssertionError("no message was sent during the backup");
            }
            return BackupSummary.check(new ByteArrayInputStream(backup.toByteArray()))
                    .groups();
        }
    }
}

package dev.coracle.internal.assembly.process;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.machine.ApplicationKindDetector;
import dev.coracle.node.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills in the cluster kind (the kind of application that the cluster runs) if an older version left it out of the data
 * directory. The running application's kind is recorded only if the existing data evidently belongs to that
 * application, because a wrong kind would prevent the right application from starting.
 */
final class ApplicationKindRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private ApplicationKindRecorder() {}

    static void watch(
            ApplicationKindDetector replayed,
            String own,
            DeferredRaftNodeReference node,
            DataDirectory directory,
            World.Worker worker) {
        var unused = replayed.found().thenAccept(evidence -> {
            if (node.wasRecovered(evidence.index()) && ApplicationKindCompatibility.match(own, evidence.kind())) {
                worker.execute(() -> write(evidence.kind(), directory));
            }
        });
    }

    private static void write(String kind, DataDirectory directory) {
        try {
            directory.change(file -> file.withKind(kind));
        } catch (StorageException e) {
            LOG.info("the kind of the cluster could not be recorded; the next start tries again: {}", e.getMessage());
        }
    }
}

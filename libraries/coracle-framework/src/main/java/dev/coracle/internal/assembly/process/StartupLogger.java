package dev.coracle.internal.assembly.process;

import dev.coracle.RaftStatus;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.foundation.world.TcpNetworkFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.status.MemberStatusProvider;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a summary when a member or host starts, and another line when it first becomes ready. */
record StartupLogger(RaftMemberComponents<?, ?, ?> root, World.Worker worker, MemberTiming timing) {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    void logSummary(ClusterIdentityFile file) {
        MemberConfiguration<?, ?, ?> settings = root.settings();
        LOG.info(
                "Coracle {} is starting as {} at {}: cluster \"{}\", {}, TLS {}, data in {}",
                version(),
                MemberIds.nameOf(file.id()),
                file.address(),
                file.clusterName(),
                size(file.peers().size() + (file.peers().containsKey(file.id()) ? 0 : 1)),
                settings.serverCredentials == null ? "off" : "on",
                settings.dataDirectory == null ? "memory" : settings.dataDirectory);
    }

    /** Polls the status until the process is ready. Simulations do not poll, so that a log level cannot change a run. */
    void logWhenReady(World world) {
        if (LOG.isInfoEnabled() && world.networks() instanceof TcpNetworkFactory) {
            poll();
        }
    }

    private void poll() {
        root.status()
                .status(
                        timing.requestDeadlineNanos(),
                        ReplyCallbackFactory.of(
                                status -> worker.execute(() -> onStatus(status)), failure -> pollLater()));
    }

    private void pollLater() {
        if (!root.node().hasStopped()) {
            worker.schedule(this::poll, timing.electionNanos() / 2);
        }
    }

    private void onStatus(RaftStatus status) {
        if (!status.isReady()) {
            pollLater();
            return;
        }
        int groups = root.context().hostedGroups().counts().groups();
        LOG.info(
                "{} is ready: the cluster has {}{}",
                MemberIds.nameOf(status.id()),
                size(status.members().size()),
                groups < 0 ? "" : " and " + count(groups, "group"));
    }

    private String size(int members) {
        return count(members, root.settings().isHost() ? "host" : "member");
    }

    private static String count(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private static String version() {
        String version = MemberStatusProvider.libraryVersion();
        return version.isEmpty() ? "(unknown version)" : version;
    }
}

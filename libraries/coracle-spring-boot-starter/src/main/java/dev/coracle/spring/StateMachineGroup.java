package dev.coracle.spring;

import dev.coracle.GroupStatus;
import dev.coracle.GroupType;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.RaftListener;
import dev.coracle.StateMachine;
import dev.coracle.StopReason;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/** The group in which a host runs the application's {@link StateMachine} bean. */
final class StateMachineGroup {
    /** The name of the group and of its type. It is stored in clusters, so it must never change. */
    static final String NAME = "application";

    private static final long POLL_MILLIS = 20;
    private static final int POLLS_PER_LOG_LINE = 500;

    private final AtomicBoolean machineUsed = new AtomicBoolean();
    private final CompletableFuture<Raft<?, ?, ?>> replica = new CompletableFuture<>();
    private final CompletableFuture<StopReason> replaced = new CompletableFuture<>();
    private final GroupType<Object, Object, StateMachine<Object, Object>> type;

    /**
     * Creates the group type for a state machine bean.
     *
     * @throws IllegalArgumentException if a property or a bean is invalid
     */
    StateMachineGroup(StateMachine<Object, Object> machine, CodecResolver codecs, RaftProperties properties) {
        GroupType<Object, Object, StateMachine<Object, Object>> plain = GroupType.of(
                        NAME, group -> once(machine), codecs.commands(), codecs.results())
                .addsNoEffects(codecs.addsNoEffects());
        CommandVersions<Object> versions = codecs.versionsOfMember(properties);
        type = HostPropertiesMapper.ofApplication(
                versions == null ? plain : plain.commandVersion(versions::neededBy), properties);
    }

    /**
     * Returns the state machine bean on the first call, and throws an exception on later calls. The bean cannot be
     * reused for a restarted replica, because the replica would apply the log to it a second time.
     */
    private StateMachine<Object, Object> once(StateMachine<Object, Object> machine) {
        if (machineUsed.getAndSet(true)) {
            String text = "the state machine bean has run before, and a replica needs a new instance; restart the"
                    + " application, or declare a GroupType bean instead";
            var unused = replica.thenCompose(Raft::stopped).thenAccept(reason -> {
                if (reason.kind() == StopReason.Kind.REMOVED) {
                    replaced.complete(new StopReason(StopReason.Kind.FAILED, text, null));
                }
            });
            throw new IllegalStateException(text);
        }
        return machine;
    }

    /**
     * Returns a future that completes when this host's healthy replica is replaced, for example by a restore from a
     * backup. The new replica needs a fresh state machine instance, so the application must then be restarted.
     */
    CompletableFuture<StopReason> replaced() {
        return replaced;
    }

    GroupType<?, ?, ?> type(List<RaftListener> listeners) {
        GroupType<?, ?, ?> result = type;
        for (RaftListener listener : listeners) {
            result = result.listener(group -> listener);
        }
        return result;
    }

    /**
     * Waits until this host's replica of the state machine bean is running, and returns that replica. At the first
     * start, the wait lasts until a majority of the hosts has created the group.
     *
     * <p>If the other hosts still run an application version without the state machine, this method returns a
     * placeholder instead of waiting. Waiting would deadlock a rolling upgrade, which upgrades the other hosts only
     * after this host has started.
     *
     * <p>Spring's shutdown hook can interrupt a startup only while the starting thread waits without a timeout. The
     * calling thread therefore waits in that way, and another thread polls the replica's state.
     *
     * @param repairs whether to delete a replica that fails to start, so that the next start gets a fresh copy
     * @throws IllegalStateException if the replica or the host has stopped
     */
    Raft<?, ?, ?> awaitReplica(RaftHost host, boolean repairs) throws InterruptedException {
        poll(host, 1);
        try {
            return replica.get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof IllegalStateException stopped)) {
                throw new IllegalStateException(e);
            } else if (host.stopped().isDone()) {
                throw stopped;
            }
            throw new IllegalStateException(stopped.getMessage() + ". "
                    + (repairs
                            ? repair(host)
                            : "This application exits before `cluster repair` can reach it. To drop a damaged replica, start it once with "
                                    + HostProperties.PREFIX + ".repair=true"));
        } finally {
            // Cancel the future, so that the background thread stops polling for the replica.
            replica.cancel(false);
        }
    }

    /**
     * Deletes this host's failed replica of the state machine bean, so that the next start gets a fresh copy. Returns a
     * message for the operator that describes the outcome.
     */
    private static String repair(RaftHost host) throws InterruptedException {
        try {
            host.repair(NAME).get();
            return "The replica has been dropped. Start the application again, without " + HostProperties.PREFIX
                    + ".repair";
        } catch (ExecutionException e) {
            return "Its repair has failed: "
                    + Objects.requireNonNullElse(e.getCause(), e).getMessage();
        }
    }

    private void poll(RaftHost host, long polls) {
        try {
            host.replica(NAME, type).or(() -> host.pendingReplica(NAME, type)).ifPresent(replica::complete);
            if (replica.isDone()) {
                return;
            }
            String reason = whyWaiting(host);
            if (polls % POLLS_PER_LOG_LINE == 0) {
                LoggerFactory.getLogger(StateMachineGroup.class)
                        .warn("the application is waiting for the replica of its state machine: {}", reason);
            }
            CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS)
                    .execute(() -> poll(host, polls + 1));
        } catch (RuntimeException | Error e) {
            replica.completeExceptionally(e);
        }
    }

    /**
     * Returns the reason why the replica is not running yet.
     *
     * @throws IllegalStateException if the replica will never start
     */
    private static String whyWaiting(RaftHost host) {
        if (host.stopped().isDone()) {
            throw new IllegalStateException(
                    "its host has stopped: " + host.stopped().join().text());
        }
        GroupStatus status = host.status(NAME).orElseThrow();
        String reason = status.problem().orElse("no reason is known");
        if (status.state() == GroupStatus.State.STOPPED) {
            throw new IllegalStateException(reason);
        }
        return reason;
    }
}

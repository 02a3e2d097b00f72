package dev.coracle.internal.hosts.admin;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.GroupRecovery;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueCommand;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.hosts.catalogue.ReplicaAssignment;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.hosts.catalogue.RestoreSourceReplica;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.hosts.client.RecoverGroupResponse;
import dev.coracle.internal.hosts.planner.HostZonesAndCapacities;
import dev.coracle.internal.hosts.replicas.ReplicaRecoveryInfo;
import dev.coracle.internal.hosts.root.GroupCatalogueUpdater;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.directory.ClusterIds;
import dev.coracle.node.Reply;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recreates a group that has lost its majority from its most up-to-date surviving replica. */
public final class GroupRecoverer {
    /** Asks a host about its replica of a group. */
    public static final Rpc<HostRpcs.ReplicaRequest, ReplicaRecoveryInfo> REPLICA_FACTS = Rpc.of(
            98, Role.MEMBER, Purpose.OPERATION, HostRpcs.REPAIR_REPLICA.request(), fieldsOf(ReplicaRecoveryInfo.class));

    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    /**
     * The amount that is added to the highest reported term to get the recovered group's term. A surviving replica can
     * still start elections after it has reported its term, until it is stopped. This margin is larger than the number
     * of such elections, so the new term is higher than any old one.
     */
    private static final long TERM_MARGIN = 1000;

    private final long host;
    private final GroupCatalogueUpdater updater;
    private final SurvivingReplicaVerifier own;
    private final GroupAddressBook contacts;
    private final Caller caller;
    private final RandomGenerator random;

    GroupRecoverer(
            long host,
            GroupCatalogueUpdater updater,
            SurvivingReplicaVerifier own,
            GroupAddressBook contacts,
            Caller caller,
            RandomGenerator random) {
        this.host = host;
        this.updater = updater;
        this.own = own;
        this.contacts = contacts;
        this.caller = caller;
        this.random = random;
    }

    /** Plans the recovery of a group, carries it out unless this is a dry run, and replies with the plan. */
    public void recover(String group, boolean dryRun, long deadlineNanos, Reply<RecoverGroupResponse> caller) {
        Reply<RecoverGroupResponse> reply = updater.bounded(deadlineNanos, caller);
        long leftNanos = deadlineNanos - updater.timing().nanoTime();
        updater.catchUp(deadlineNanos - leftNanos / 2, ReplyCallbackFactory.onDone(reply, state -> {
            Request request = new Request(group, dryRun);
            GroupMetadata metadata = state.group(group);
            CompletableFuture<?>[] answers = (metadata == null ? List.<Long>of() : metadata.hosts())
                    .stream()
                            .map(each -> request.ask(each, Duration.ofNanos(Math.max(1, leftNanos / 5))))
                            .toArray(CompletableFuture<?>[]::new);
            var unused = CompletableFuture.allOf(answers)
                    .thenRun(() -> updater.change(
                            deadlineNanos,
                            request::decide,
                            ReplyCallbackFactory.onDone(
                                    reply, changed -> reply.done(Objects.requireNonNull(request.plan)))));
        }));
    }

    private final class Request {
        private final String group;
        private final boolean dryRun;

        /** The state of each host's replica of the group, by host ID, for the hosts that have responded. */
        private final Map<Long, ReplicaRecoveryInfo> facts = new ConcurrentSkipListMap<>();

        /** The recovery plan, or null until it is made. */
        private @Nullable RecoverGroupResponse plan;

        private long clusterId;

        Request(String group, boolean dryRun) {
            this.group = group;
            this.dryRun = dryRun;
        }

        CompletableFuture<?> ask(long id, Duration timeout) {
            String address = contacts.addressOrEmpty(id);
            CompletableFuture<ReplicaRecoveryInfo> answer = id == host
                    ? own.factsOf(group, timeout.toNanos() / 2)
                    : REPLICA_FACTS.call(
                            caller, 0, address, new HostRpcs.ReplicaRequest(group, timeout.toNanos() / 2, id), timeout);
            return answer.thenAccept(told -> facts.put(id, told)).exceptionally(silence -> null);
        }

        @Nullable
        GroupCatalogueCommand decide(GroupCatalogueState state, HostZonesAndCapacities answers) {
            GroupMetadata metadata = state.require(group);
            if (plan != null && metadata.clusterId() == clusterId) {
                return null;
            }
            // Ignore reports whose cluster ID is not the group's current one. They come from hosts with an outdated
            // catalog, and describe an earlier group with the same name.
            facts.values().removeIf(told -> told.clusterId() != metadata.clusterId());
            facts.keySet().retainAll(metadata.hosts());
            List<Long> lost = metadata.hosts().stream()
                    .filter(each -> !answers.members().contains(each)
                            || facts.getOrDefault(each, ReplicaRecoveryInfo.NONE)
                                    .mayBeDamaged())
                    .toList();
            List<Long> silent = metadata.hosts().stream()
                    .filter(each -> !lost.contains(each) && !facts.containsKey(each))
                    .toList();
            long survivor = survivor(metadata, lost, answers);
            ReplicaRecoveryInfo best = Objects.requireNonNull(facts.get(survivor));
            requireNoMajority(metadata, best, lost, silent);
            if (!best.doubt().isEmpty()) {
                throw new IllegalArgumentException("the best replica of \"" + group + "\", on "
                        + MemberIds.hostNameOf(survivor) + ", " + best.doubt());
            }
            plan = new RecoverGroupResponse(
                    new GroupRecovery(group, survivor, best.last().index(), lost, silent),
                    best.last().term(),
                    best.source(),
                    best.commit());
            if (dryRun) {
                return null;
            }
            LOG.warn("recovering: {}", plan.plan().text());
            clusterId = ClusterIds.restored(random.nextLong());
            return new GroupCatalogueCommand.Found(List.of(), List.of(founding(metadata, survivor)), 0);
        }

        private long survivor(GroupMetadata metadata, List<Long> lost, HostZonesAndCapacities answers) {
            if (answers.leaderOf(metadata) != 0) {
                throw new IllegalArgumentException(
                        "\"" + group + "\" has a leader on " + MemberIds.hostNameOf(answers.leaderOf(metadata))
                                + ", and needs no recovery. Repair a replica that is damaged");
            }
            return facts.entrySet().stream()
                    .filter(told -> !lost.contains(told.getKey())
                            && told.getValue().last().index() > 0)
                    .max(Map.Entry.comparingByValue(Comparator.<ReplicaRecoveryInfo>comparingLong(
                                    told -> told.last().term())
                            .thenComparingLong(told -> told.last().index())))
                    .map(Map.Entry::getKey)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "no intact replica of \"" + group + "\" answers; they were on the hosts " + metadata.hosts()
                                    + ". Start those, or restore the group from a backup. Without either, `cluster recover-group"
                                    + " --empty` recreates it without data"));
        }

        /**
         * Refuses the recovery if the replicas that are not lost may still form a majority of the voters. The most
         * up-to-date surviving replica supplies the list of voters. That list may be outdated, so every unreachable
         * replica is assumed to be a voter too.
         */
        private void requireNoMajority(
                GroupMetadata metadata, ReplicaRecoveryInfo best, List<Long> lost, List<Long> silent) {
            List<Long> voters = best.voters().isEmpty() ? metadata.staying() : best.voters();
            List<Long> alive = metadata.replicas().stream()
                    .filter(replica -> !lost.contains(replica.host())
                            && (voters.contains(replica.memberId()) || silent.contains(replica.host())))
                    .map(ReplicaMetadata::host)
                    .toList();
            if (alive.size() > voters.size() / 2 && !(silent.isEmpty() && allLackMajority(metadata, lost))) {
                throw new IllegalArgumentException(
                        "the replicas of \"" + group + "\" on the hosts " + alive
                                + " may still be a majority. "
                                + (silent.isEmpty()
                                        ? "Restart those that have stopped; `cluster groups " + group
                                                + "` shows the cause"
                                        : "The hosts " + silent
                                                + " might only be unreachable: start them, or run `cluster remove ID --lost` for each"));
            }
        }

        /**
         * Returns true if no surviving replica can form a majority of the voters in its own configuration. This can
         * happen during a replica move even though most replicas are running, because the new replicas are not voters
         * yet.
         */
        private boolean allLackMajority(GroupMetadata group, List<Long> lost) {
            List<Long> sound = group.replicas().stream()
                    .filter(replica -> !lost.contains(replica.host()))
                    .map(ReplicaMetadata::memberId)
                    .toList();
            return facts.entrySet().stream()
                    .allMatch(told ->
                            lost.contains(told.getKey()) || told.getValue().lacksMajority(sound));
        }

        private GroupRestorePlan founding(GroupMetadata metadata, long survivor) {
            long term = Math.max(
                    facts.values().stream()
                                    .mapToLong(ReplicaRecoveryInfo::highestTerm)
                                    .max()
                                    .orElseThrow()
                            + TERM_MARGIN,
                    updater.timing().clock().timeMillis());
            RestoreSourceReplica seed = new RestoreSourceReplica(
                    Objects.requireNonNull(metadata.replicaOn(survivor)).key(), term);
            ReplicaAssignment assignment = metadata.assignment();
            long memberId = (metadata.additions() + 1L) << Integer.SIZE | survivor;
            return new GroupRestorePlan(
                    group,
                    metadata.clusterId(),
                    clusterId,
                    memberId,
                    seed,
                    assignment == null ? 0 : assignment.replicas());
        }
    }
}

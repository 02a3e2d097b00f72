package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.World;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.directory.ClusterIds;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.ClusterIdentity;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.internal.rpc.StaggeredCalls;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.grpc.CallException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a client with one cluster. The first acceptable answer fixes the cluster's id, and only {@link #followRestored} changes
 * it. Any thread may read {@link #id} and {@link #members}; the rest is confined to the worker, on which futures complete.
 */
public final class ClusterBinding {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** How long the first answer may take, which includes starting the transport. */
    private static final Duration FIRST_QUESTION = Duration.ofSeconds(5);

    private static final Duration QUESTION = Duration.ofSeconds(3);
    private static final MemberList NOBODY = new MemberList(RawNode.NONE, List.of(), ClusterIdentity.UNKNOWN);

    /** What the member at an address has answered, as a member of the cluster with that id. */
    record Answer(long clusterId, String address, MemberList list) {
        boolean knowsLeader() {
            return !list.leaderAddress().isEmpty();
        }

        boolean isFromLeader() {
            return list.leaderAddress().equals(address);
        }
    }

    private final List<String> given;
    private final Caller caller;
    private final World.Worker worker;

    /** At most one open question per address, shared by all searches. */
    private final Map<String, CompletableFuture<Answer>> open = new HashMap<>();

    private volatile long id;
    private volatile MemberList members = NOBODY;
    private String name;
    private long answers;

    /** @param name the name that the cluster must have, or empty for any */
    ClusterBinding(List<String> given, String name, Caller caller, World.Worker worker) {
        this.given = List.copyOf(given);
        this.name = name;
        this.caller = caller;
        this.worker = worker;
    }

    /** The cluster's id, or 0 before the first answer. */
    long id() {
        return id;
    }

    MemberList members() {
        return members;
    }

    /** Tells whether the client would still accept any cluster that answered at this address. */
    boolean acceptsAnyClusterAt(String address) {
        return id == 0 && name.isEmpty() && given.contains(address);
    }

    /** Counts the answers of this client's cluster. */
    long answers() {
        return answers;
    }

    /** The given addresses, then those of the other known members. */
    List<String> addresses() {
        Set<String> addresses = new LinkedHashSet<>(given);
        members.members().forEach(member -> addresses.add(member.address()));
        addresses.remove("");
        return new ArrayList<>(addresses);
    }

    /** Tells whether an address has yet to answer an earlier question. */
    boolean awaits(String address) {
        return open.containsKey(address);
    }

    /** Asks an address for the members; fails unless a member of this client's cluster answers. */
    CompletableFuture<Answer> ask(String address) {
        CompletableFuture<Answer> answer = open.get(address);
        if (answer == null) {
            answer = (id == 0 ? bind(address) : askBound(address))
                    .whenCompleteAsync((value, error) -> open.remove(address), worker::execute);
            open.put(address, answer);
        }
        return answer;
    }

    private CompletableFuture<Answer> bind(String address) {
        return ClusterProbe.at(caller, address, FIRST_QUESTION)
                .thenComposeAsync(
                        found -> {
                            if (id == 0) {
                                if (!name.isEmpty() && !name.equals(found.name())) {
                                    return CompletableFuture.failedFuture(wrongName(address, found));
                                }
                                id = found.id();
                                name = found.name();
                            }
                            return askBound(address);
                        },
                        worker::execute);
    }

    private Exception wrongName(String address, ClusterIdentity found) {
        String setting = address + ": clusterName: \"" + name + "\" ";
        return found.name().isEmpty()
                ? new IOException(setting + "cannot be checked: a member of an older version gives its cluster's name"
                        + " only with a leader and without certificate roles. Upgrade it, or leave the name unset")
                : CallException.otherCluster(setting + "is not the name of the cluster there, \"" + found.name()
                        + "\". Correct the name or the address");
    }

    private CompletableFuture<Answer> askBound(String address) {
        long asked = id;
        return Calls.members(caller, asked, address, QUESTION)
                .thenApplyAsync(
                        list -> {
                            Answer answer = new Answer(asked, address, list);
                            if (!accept(answer)) {
                                throw new CompletionException(
                                        CallException.otherCluster(address + ": another cluster listens there"));
                            }
                            return answer;
                        },
                        worker::execute);
    }

    /** Learns from an answer; returns false if it is not from the cluster that the client has now. */
    boolean accept(Answer answer) {
        MemberList list = answer.list();
        if (answer.clusterId() != id
                || (!list.isFromOlderMember() && list.cluster().id() != id)) {
            return false;
        }
        answers++;
        if (name.isEmpty()) {
            name = list.cluster().name();
        }
        if (answer.knowsLeader() || members.members().isEmpty()) {
            members = list;
        }
        return true;
    }

    /**
     * Moves to a restored or recovered cluster of the same name at a given address, and asks it; fails if there is none.
     *
     * @param foreign where other clusters answered in a search of all {@link #addresses}
     * @param answersBefore {@link #answers} at the start of that search: any answer since then keeps the client where it is
     */
    CompletableFuture<Answer> followRestored(List<String> foreign, long answersBefore) {
        long old = id;
        List<String> candidates =
                old == 0 ? List.of() : given.stream().filter(foreign::contains).toList();
        return StaggeredCalls.first(
                worker,
                candidates,
                StaggeredCalls.STEP_NANOS,
                address -> ClusterProbe.at(caller, address, QUESTION)
                        .thenComposeAsync(
                                found -> {
                                    if (id == old && answers == answersBefore && isSuccessor(found)) {
                                        follow(found, address);
                                    }
                                    return askBound(address);
                                },
                                worker::execute));
    }

    private boolean isSuccessor(ClusterIdentity found) {
        return found.id() != id && ClusterIds.isRestored(found.id()) && !name.isEmpty() && name.equals(found.name());
    }

    private void follow(ClusterIdentity found, String address) {
        LOG.warn(
                "no known member of cluster \"{}\" with id {} answers; the client follows the restored or recovered cluster"
                        + " with id {} at {}, which may lack the last writes",
                name,
                Long.toUnsignedString(id),
                Long.toUnsignedString(found.id()),
                address);
        id = found.id();
        members = NOBODY;
    }
}

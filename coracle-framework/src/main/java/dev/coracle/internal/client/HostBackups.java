package dev.coracle.internal.client;

import dev.coracle.Member;
import dev.coracle.internal.backup.CatalogueReply;
import dev.coracle.internal.backup.ConsistentBackup;
import dev.coracle.internal.backup.CutRequest;
import dev.coracle.internal.backup.FetchedData;
import dev.coracle.internal.backup.HostBackup;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.GroupLocations;
import dev.coracle.node.StorageException;
import dev.coracle.node.text.Phrase;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Fetches one backup of hosted groups. Blocks the calling thread. */
public final class HostBackups {
    private final OperatorCalls calls;
    private final CatalogueState catalogue;

    /** The addresses of the hosts, beginning with the one that delivered last. */
    private final List<String> hosts = new ArrayList<>();

    /** Whether groups may have sent each other messages. */
    private final boolean hasEffects;

    private final long number;

    /** The addresses of the hosts that have not known a {@link CutRequest}. */
    private final Set<String> older = ConcurrentHashMap.newKeySet();

    /**
     * Asks for the hosts and their groups.
     *
     * @param number random, to tell this backup from others
     */
    public HostBackups(OperatorCalls calls, long number) throws IOException {
        this.number = number;
        Duration timeout = calls.timeout();
        this.calls = calls;
        MembersReply found = await("finding a host", calls.run(timeout, calls::find));
        byte[] request = CatalogueReply.request(Attempt.forwardedTimeout(timeout.toNanos()));
        CatalogueReply reply = await(
                "reading the list of groups",
                calls.run(
                        timeout,
                        () -> calls.callHost(found.clusterId(), found.address(), CallKind.CATALOGUE, request)
                                .thenApply(Calls.decoding(found.address(), CatalogueReply::decode))));
        catalogue = reply.catalogue();
        hasEffects = reply.hasEffects();
        hosts.add(found.address());
        found.list().members().stream()
                .map(Member::address)
                .filter(address -> !address.equals(found.address()))
                .forEach(hosts::add);
    }

    private <T> T await(String step, CompletableFuture<T> answer) throws IOException {
        try {
            return FetchedData.await(answer);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + " (" + step + ", for which "
                            + calls.timeout().toMillis() + " ms are allowed)",
                    e);
        }
    }

    public void writeAll(OutputStream out) throws IOException {
        write(catalogue.groups().keySet(), out);
    }

    public void write(Collection<String> groups, OutputStream out) throws IOException {
        try {
            HostBackup head = HostBackup.of(catalogue, groups);
            if (hasEffects && head.groups().size() > 1) {
                new ConsistentBackup(catalogue, answeringHosts(), new Older(), number).write(head, out);
            } else {
                head.write(this::writeGroup, out);
            }
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private List<ConsistentBackup.Host> answeringHosts() {
        List<ConsistentBackup.Host> found = new ArrayList<>();
        for (CompletableFuture<MembersReply> reply :
                hosts.stream().map(calls::ask).toList()) {
            try {
                found.add(hostAt(FetchedData.await(reply)));
            } catch (IOException e) {
                // Another host may run its groups.
            }
        }
        return found;
    }

    private ConsistentBackup.Host hostAt(MembersReply host) {
        return request -> calls.run(
                OperatorCalls.SNAPSHOT_TIMEOUT,
                () -> calls.callWhileAlive(host.clusterId(), host.address(), CallKind.GROUP_CUT, request.encode())
                        .exceptionallyCompose(error -> {
                            if (!Calls.isUnknownKind(CallKind.GROUP_CUT, Calls.text(error))) {
                                return CompletableFuture.failedFuture(error);
                            }
                            older.add(host.address());
                            return CompletableFuture.completedFuture(new byte[0]);
                        }));
    }

    private final class Older implements ConsistentBackup.OlderHosts {
        @Override
        public boolean exist() {
            return !older.isEmpty();
        }

        /** Asks the source again afterwards, since effects could begin if it were upgraded meanwhile. */
        @Override
        public void write(String group, OutputStream out) throws IOException {
            writeGroup(group, out);
            String source = hosts.get(0);
            older.remove(source);
            FetchedData.await(hostAt(FetchedData.await(calls.ask(source)))
                    .call(new CutRequest(CutRequest.Step.RENEW, number, "", 0)));
            if (!older.contains(source)) {
                throw new IOException(
                        "the group \"" + group + "\" has started on a newer host during the backup: take it again");
            }
        }
    }

    /** Only a host that does not answer, or does not run the group, is passed over: a snapshot may be what stops a replica. */
    public void writeGroup(String group, OutputStream out) throws IOException {
        GroupRow row = catalogue.group(group);
        if (row == null) {
            throw new IOException(
                    "there is no group \"" + group + "\"; the name of a shard ends with its number, as in carts/0");
        }
        List<String> reasons = new ArrayList<>();
        for (String address : List.copyOf(hosts)) {
            MembersReply host;
            try {
                host = FetchedData.await(calls.ask(address));
            } catch (IOException e) {
                reasons.add(address + ": " + e.getMessage());
                continue;
            }
            try {
                if (BackupReceiver.receiveGroup(calls, host, group, row.traits().kind(), out)) {
                    requireNoSuccessor(host, row);
                    hosts.remove(address);
                    hosts.add(0, address);
                    return;
                }
            } catch (IOException e) {
                throw new IOException(
                        "the backup of group \"" + group + "\" failed: " + e.getMessage() + ". " + HostBackup.LEAVE_OUT,
                        e);
            }
            reasons.add(address + ": its replica does not run");
        }
        throw new IOException(Phrase.GROUP_DOWN.words() + " the group \"" + group + "\": " + String.join("; ", reasons)
                + ". " + HostBackup.LEAVE_OUT);
    }

    /** A host sends the group that has the name now, whose type may not be the one that the backup records. */
    private void requireNoSuccessor(MembersReply host, GroupRow row) throws IOException {
        byte[] request = GroupLocations.request(List.of(row.name()));
        GroupLocations reply = FetchedData.await(calls.run(
                calls.timeout(),
                () -> calls.callHost(host.clusterId(), host.address(), CallKind.LOCATE, request)
                        .thenApply(Calls.decoding(host.address(), GroupLocations::decode))));
        if (reply.found().stream().noneMatch(found -> found.row().id() == row.id())) {
            throw new IOException("it was deleted meanwhile");
        }
    }
}

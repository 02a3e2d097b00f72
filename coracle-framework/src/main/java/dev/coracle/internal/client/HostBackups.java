package dev.coracle.internal.client;

import dev.coracle.Member;
import dev.coracle.internal.backup.HostBackup;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.client.ClusterBinding.MembersReply;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Fetches one backup of hosted groups. Blocks the calling thread. */
public final class HostBackups {
    private final OperatorCalls calls;
    private final CatalogueState catalogue;

    /** The addresses of the hosts, beginning with the one that delivered last. */
    private final List<String> hosts = new ArrayList<>();

    /** Asks for the hosts and their groups. */
    public HostBackups(OperatorCalls calls) throws IOException {
        Duration timeout = calls.timeout();
        this.calls = calls;
        MembersReply found = await("finding a host", calls.run(timeout, calls::find));
        byte[] request = ByteWriter.bytesOf(Attempt.forwardedTimeout(timeout.toNanos()));
        catalogue = await(
                "reading the list of groups",
                calls.run(
                        timeout,
                        () -> calls.callHost(found.clusterId(), found.address(), CallKind.CATALOGUE, request)
                                .thenApply(Calls.decoding(found.address(), CatalogueState::decode))));
        hosts.add(found.address());
        found.list().members().stream()
                .map(Member::address)
                .filter(address -> !address.equals(found.address()))
                .forEach(hosts::add);
    }

    private <T> T await(String step, CompletableFuture<T> answer) throws IOException {
        try {
            return BackupReceiver.await(answer);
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
            HostBackup.of(catalogue, groups).write(this::writeGroup, out);
        } catch (StorageException e) {
            throw new IOException(e.getMessage(), e);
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
                host = BackupReceiver.await(calls.ask(address));
            } catch (IOException e) {
                reasons.add(address + ": " + e.getMessage());
                continue;
            }
            try {
                if (BackupReceiver.receiveGroup(calls, host, group, row.traits().kind(), out)) {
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
        throw new IOException("no host can back up the group \"" + group + "\": " + String.join("; ", reasons) + ". "
                + HostBackup.LEAVE_OUT);
    }
}

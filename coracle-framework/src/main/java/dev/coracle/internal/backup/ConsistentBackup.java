package dev.coracle.internal.backup;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.EtcdCodec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes a backup of groups that send each other messages, while they go on. It has no message that was received but not sent, and
 * none that was acknowledged but not received. Blocks the calling thread, and is used once.
 *
 * <ol>
 *   <li>Each group takes a snapshot, and keeps the log behind it.
 *   <li>Each group is brought to a mark that is higher than those of all snapshots. Messages and acknowledgements bring it there
 *       earlier if their sender has it.
 *   <li>A group's part is its snapshot, and its entries before that mark.
 * </ol>
 *
 * <p>A group whose effects have not begun gets no mark. It confirms afterwards that they still have not.
 */
public final class ConsistentBackup {
    /** Nothing is written before the marks are set, so that much can be repeated. */
    private static final int MAX_TRIES = 3;

    private static final int SNAPSHOTS_AT_ONCE = 8;

    /** A host that can be asked. */
    public interface Host {
        /** Waiting for the future lets simulated time pass. */
        CompletableFuture<byte[]> call(CutRequest request);
    }

    /** Hosts of a release without effects. To a {@link CutRequest}, they answer as if they ran no group. */
    public interface OlderHosts extends HostBackup.GroupWriter {
        /** Whether a request has reached one. */
        boolean exist();
    }

    private record Part(Host host, boolean begun, long mark, BackupHead head) {}

    private final CatalogueState catalogue;
    private final List<Host> hosts;
    private final @Nullable OlderHosts older;
    private final long number;
    private final Map<String, Part> parts = new LinkedHashMap<>();
    private final Set<Host> used = new LinkedHashSet<>();

    /**
     * @param older writes the groups that no newer host runs. Their effects cannot have begun, so they need no mark
     * @param number tells this backup from others on the same hosts
     */
    public ConsistentBackup(CatalogueState catalogue, List<Host> hosts, @Nullable OlderHosts older, long number) {
        this.catalogue = catalogue;
        this.hosts = hosts;
        this.older = older;
        this.number = number;
    }

    /** The stream stays open. */
    public void write(HostBackup head, OutputStream out) throws IOException, StorageException {
        try {
            cut(head.groups());
            head.write(this::writeGroup, out);
        } finally {
            List<CompletableFuture<byte[]>> closing = used.stream()
                    .map(host -> send(host, CutRequest.Step.CLOSE, "", 0))
                    .toList();
            for (CompletableFuture<byte[]> reply : closing) {
                try {
                    FetchedData.await(reply);
                } catch (IOException e) {
                    // The host lets the backup expire.
                }
            }
        }
    }

    private void cut(List<String> groups) throws IOException {
        for (int tries = 1; ; tries++) {
            parts.clear();
            for (int first = 0; first < groups.size(); first += SNAPSHOTS_AT_ONCE) {
                open(groups.subList(first, Math.min(groups.size(), first + SNAPSHOTS_AT_ONCE)));
            }
            try {
                mark(
                        true,
                        1 + parts.values().stream().mapToLong(Part::mark).max().orElse(0));
                mark(false, 0);
                return;
            } catch (IOException e) {
                if (tries == MAX_TRIES) {
                    throw e;
                }
            }
        }
    }

    /** Only a host that does not run a group is passed over: a snapshot may be what stops a replica. */
    private void open(List<String> groups) throws IOException {
        List<String> missing = new ArrayList<>(groups);
        for (int i = 0; i < hosts.size() && !missing.isEmpty(); i++) {
            Host host = hosts.get(i);
            used.add(host);
            renewAllBut(host);
            Map<String, CompletableFuture<byte[]>> replies = new LinkedHashMap<>();
            missing.forEach(group -> replies.put(
                    group,
                    send(
                            host,
                            CutRequest.Step.OPEN,
                            group,
                            catalogue.require(group).id())));
            for (Map.Entry<String, CompletableFuture<byte[]>> reply : replies.entrySet()) {
                ByteReader in = await(reply.getKey(), reply.getValue());
                try {
                    if (in.hasMore()) {
                        parts.put(
                                reply.getKey(),
                                new Part(host, in.bool("begun"), in.int64("mark"), BackupHead.decode(in.rest())));
                        missing.remove(reply.getKey());
                    }
                } catch (MalformedException e) {
                    throw failed(reply.getKey(), e);
                }
            }
        }
        if (!missing.isEmpty() && (older == null || !older.exist())) {
            throw new IOException(
                    "no host that was asked runs the group \"" + missing.get(0) + "\". " + HostBackup.LEAVE_OUT);
        }
    }

    private void mark(boolean begun, long mark) throws IOException {
        Map<String, CompletableFuture<byte[]>> replies = new LinkedHashMap<>();
        parts.forEach((group, part) -> {
            if (part.begun == begun) {
                replies.put(group, send(part.host, CutRequest.Step.MARK, group, mark));
            }
        });
        for (Map.Entry<String, CompletableFuture<byte[]>> reply : replies.entrySet()) {
            String group = reply.getKey();
            Part part = Objects.requireNonNull(parts.get(group));
            try {
                parts.put(
                        group,
                        new Part(
                                part.host,
                                begun,
                                mark,
                                part.head.endingAt(
                                        await(group, reply.getValue()).int64("lastIndex"))));
            } catch (MalformedException e) {
                throw failed(group, e);
            }
        }
    }

    private void writeGroup(String group, OutputStream out) throws IOException, StorageException {
        Part part = parts.get(group);
        if (part == null) {
            Objects.requireNonNull(older).write(group, out);
            return;
        }
        String kind = Objects.requireNonNull(catalogue.group(group)).traits().kind();
        InputStream data = new FetchedData(
                part.head.dataBytes(),
                () -> fetch(part, CutRequest.Step.DATA, group).rest());
        Backup.write(
                part.head.withKind(kind),
                data,
                sink -> {
                    try {
                        for (ByteReader page = fetch(part, CutRequest.Step.ENTRIES, group);
                                page.hasMore();
                                page = fetch(part, CutRequest.Step.ENTRIES, group)) {
                            while (page.hasMore()) {
                                sink.accept(EtcdCodec.INSTANCE.entries().decode(page.bytes("entry")));
                            }
                        }
                    } catch (MalformedException | CodecException e) {
                        throw failed(group, e);
                    }
                },
                out);
    }

    private ByteReader fetch(Part part, CutRequest.Step step, String group) throws IOException {
        renewAllBut(part.host);
        return await(group, send(part.host, step, group, 0));
    }

    private void renewAllBut(Host busy) {
        for (Host host : used) {
            if (!host.equals(busy)) {
                var unused = send(host, CutRequest.Step.RENEW, "", 0);
            }
        }
    }

    private CompletableFuture<byte[]> send(Host host, CutRequest.Step step, String group, long mark) {
        return host.call(new CutRequest(step, number, group, mark));
    }

    private static ByteReader await(String group, CompletableFuture<byte[]> reply) throws IOException {
        try {
            return new ByteReader(FetchedData.await(reply));
        } catch (IOException e) {
            throw failed(group, e);
        }
    }

    private static IOException failed(String group, Exception cause) {
        return new IOException(
                "the backup of group \"" + group + "\" failed: " + cause.getMessage() + ". " + HostBackup.LEAVE_OUT,
                cause);
    }
}

package dev.coracle.entities.internal.client;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.internal.format.EntityStringValidator;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ExportImportRequest.Status;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.WorkCause;
import dev.coracle.entities.internal.json.ExportLineJsonMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Exports one entity type. Reads each shard's data page by page and merges it into one file, holding two pages per shard
 * in memory: the one that it writes, and the next one.
 */
public final class EntityExporter {
    /** Checks that the cluster's entities cannot change, and have no events or messages in transit. */
    public interface FreezeCheck {
        /** Returns the problems found, or an empty list if none. */
        List<String> obstacles() throws IOException;
    }

    private static final int MAX_LISTED_FAILURES = 5;

    private final ExportImportRequestSender shards;
    private final FreezeCheck freezeCheck;
    private final List<String> listedFailures = new ArrayList<>();
    private boolean withCauses;
    private long items;
    private long failures;

    public EntityExporter(ExportImportRequestSender shards, FreezeCheck freezeCheck) {
        this.shards = shards;
        this.freezeCheck = freezeCheck;
    }

    public EntityTransfer.Summary writeTo(OutputStream file, LongConsumer progress) throws IOException {
        List<Status> statuses = shards.statuses();
        ShardFence.Freeze freeze = statuses.get(0).fence().freeze();
        for (Status status : statuses) {
            ShardFence.Freeze own = status.fence().freeze();
            if (status.fence().isImporting()) {
                throw new IOException(shards.type() + ": " + status.fence().reason());
            } else if (own == null ? freeze != null : freeze == null || own.id() != freeze.id()) {
                throw new IOException(shards.type() + " is only partly frozen; run `coracle entities freeze` or"
                        + " `coracle entities unfreeze` again");
            }
        }
        if (freeze != null) {
            requireCompleteFreeze();
        }
        withCauses = shards.requiresLevel(WorkCause.LEVEL);
        Status first = statuses.get(0);
        ExportLineJsonMapper json = new ExportLineJsonMapper(first.schemas());
        try (JsonGenerator out = ExportLineJsonMapper.newGenerator(file)) {
            json.write(
                    new ExportLine.Header(
                            withCauses ? ExportLine.Header.WITH_CAUSES : ExportLine.Header.WITHOUT_CAUSES,
                            shards.type(),
                            freeze == null
                                    ? null
                                    : new ExportLine.Frozen(
                                            HexFormat.of().toHexDigits(freeze.id()), freeze.otherTypes()),
                            statuses.stream()
                                    .flatMap(status -> status.paused().stream())
                                    .distinct()
                                    .sorted()
                                    .toList(),
                            first.schemas()),
                    out);
            writeItems(first.version(), json, out, progress);
            if (failures > 0) {
                throw new IOException(
                        "the export is incomplete, because " + failures + " items cannot be converted. The"
                                + " file has a line of the kind \"unconvertible\" for each. Deploy a version that can convert"
                                + " them, and export again. The first are " + String.join("; ", listedFailures));
            }
            if (freeze != null) {
                confirm(freeze);
            }
            json.write(new ExportLine.End(items), out);
        }
        return new EntityTransfer.Summary(items, freeze != null);
    }

    private void writeItems(long version, ExportLineJsonMapper json, JsonGenerator out, LongConsumer progress)
            throws IOException {
        Queue<ShardPages> open = new PriorityQueue<>((one, other) -> {
            int order = Arrays.compareUnsigned(
                    one.page.getFirst().row(), other.page.getFirst().row());
            return order == 0 ? Integer.compare(one.shard, other.shard) : order;
        });
        List<ShardPages> all = IntStream.range(0, shards.router().shards())
                .mapToObj(shard -> new ShardPages(shard, version))
                .toList();
        for (ShardPages pages : all) {
            pages.addUnlessFinished(open);
        }
        for (ShardPages next = open.poll(); next != null; next = open.poll()) {
            byte[] line = next.page.removeFirst().value();
            if (json.write(line, out).equals("unconvertible") && failures++ < MAX_LISTED_FAILURES) {
                var failure = (ExportLine.Unconvertible) ExportLine.CODEC.decode(line);
                listedFailures.add(EntityStringValidator.quoted(failure.key()) + ", " + failure.error());
            }
            progress.accept(++items);
            next.addUnlessFinished(open);
        }
    }

    private void requireCompleteFreeze() throws IOException {
        List<String> obstacles = freezeCheck.obstacles();
        if (!obstacles.isEmpty()) {
            throw new IOException("the freeze is incomplete, so an export would lose data: " + obstacles.get(0)
                    + ". Run `coracle entities freeze` until it succeeds");
        }
    }

    /**
     * Checks that the entity type stayed frozen (closed to writes) throughout the export. Then marks the type as
     * exported, because another cluster may now import and run it.
     */
    private void confirm(ShardFence.Freeze freeze) throws IOException {
        requireCompleteFreeze();
        List<Status> statuses = shards.statuses();
        if (!statuses.stream()
                .map(status -> status.fence().freeze())
                .allMatch(now -> now != null && now.id() == freeze.id())) {
            throw new IOException(shards.type() + " was unfrozen during the export; export it again");
        }
        var exported = new ShardFence.Freeze(freeze.id(), freeze.otherTypes(), true);
        shards.changeFences(statuses, fence -> fence.hasImportedFreeze() ? fence : fence.withFreeze(exported));
    }

    /** Buffers one shard's items for the export file. */
    private final class ShardPages {
        final Deque<ShardRowPage.Item> page = new ArrayDeque<>();
        final int shard;
        private final long version;

        /** The request for the next page, or null after the last page. */
        private @Nullable RetriedRequest<ExportImportRequest.Step> next;

        ShardPages(int shard, long version) {
            this.shard = shard;
            this.version = version;
            request(RowKeys.all(RowKeys.STATE));
        }

        private void request(byte[] cursor) {
            next = cursor.length == 0
                    ? null
                    : shards.step(shard, new ExportImportRequest.ExportPage(version, cursor, withCauses));
        }

        void addUnlessFinished(Queue<ShardPages> open) throws IOException {
            while (page.isEmpty() && next != null) {
                ExportImportRequest.Step step = next.await();
                page.addAll(step.items());
                request(step.cursor());
            }
            if (!page.isEmpty()) {
                open.add(this);
            }
        }
    }
}

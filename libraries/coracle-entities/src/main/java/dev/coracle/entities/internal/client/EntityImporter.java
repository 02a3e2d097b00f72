package dev.coracle.entities.internal.client;

import dev.coracle.entities.EntityTransfer;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.ExportImportRequest;
import dev.coracle.entities.internal.format.ExportImportRequest.Status;
import dev.coracle.entities.internal.format.ExportLine;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardFence;
import dev.coracle.entities.internal.format.ShardFence.Import;
import dev.coracle.entities.internal.format.ShardFence.Phase;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.json.ExportLineJsonMapper;
import dev.coracle.entities.internal.json.JsonObjectReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Imports one file into an entity type. The import first stops all shards from running commands, and deletes the data
 * of any unfinished import. It then loads the file, marks all shards as loaded, and lets them run commands again. The
 * import is committed when shard 0 resumes. If it is interrupted after that, a retry only resumes the other shards.
 */
public final class EntityImporter {
    /** The size that the requests to all shards aim for together, within the following bounds for each. */
    private static final int TOTAL_REQUEST_BYTES = 3 << 20;

    private static final int MIN_REQUEST_BYTES = 48 << 10;

    /** The rows of a larger request would rarely fit into one batch, and the rest would have to be sent again. */
    private static final int MAX_REQUEST_BYTES = 192 << 10;

    /**
     * The maximum size of one imported item. It leaves space for the item's keys and schemas in addition to the largest
     * allowed value.
     */
    private static final int MAX_ITEM_BYTES = Batch.MAX_COMMAND_BYTES + (256 << 10);

    private final ExportImportRequestSender shards;
    private final long runId;
    private final JsonObjectReader in;
    private final List<Status> before;
    private final ExportLineJsonMapper json;
    private final List<String> warnings = new ArrayList<>();

    /** The target size of a request. Each shard has one request in flight, while the next one is being filled. */
    private final int requestBytes;

    /** An earlier import that shard 0 has completed. */
    private final @Nullable Import committed;

    /** Prepares an import. {@code runId} must be a random number. */
    public EntityImporter(ExportImportRequestSender shards, InputStream file, long runId) throws IOException {
        this.shards = shards;
        this.runId = runId;
        in = new JsonObjectReader(file);
        before = shards.statuses();
        requestBytes = Math.max(MIN_REQUEST_BYTES, Math.min(MAX_REQUEST_BYTES, TOTAL_REQUEST_BYTES / before.size()));
        json = new ExportLineJsonMapper(before.get(0).schemas());
        Import earlier = before.get(0).fence().lastImport();
        committed = earlier != null && earlier.phase() == Phase.COMPLETE ? earlier : null;
    }

    public EntityTransfer.Summary run(boolean allowsUnfrozen, LongConsumer progress) throws IOException {
        ExportLine first = firstLine(allowsUnfrozen);
        ExportLine.Header header = first instanceof ExportLine.Header found ? found : null;
        if (hasData()) {
            if (committed != null && committed.checksum() == in.checksum()) {
                return open(committed.runId());
            }
            reopenUnloadedShards();
            throw new IOException(notEmptyProblem());
        }
        try {
            shards.changeFences(before, fence -> fence.withImport(new Import(runId, Phase.LOADING, 0, 0, 0)));
        } catch (IOException e) {
            reopenUnloadedShards();
            throw e;
        }
        try {
            prepareShards(header, progress);
            sendItems(first, false, progress);
            markLoaded(header == null ? null : header.frozen());
            return open(runId);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + ". The import is unfinished, and " + shards.type()
                            + " serves no requests until you run the import again",
                    e);
        }
    }

    /** Makes the checks of {@link #run} on the whole file, and changes nothing. */
    public EntityTransfer.Summary dryRun(boolean allowsUnfrozen, LongConsumer progress) throws IOException {
        long items = sendItems(firstLine(allowsUnfrozen), true, progress);
        if (hasData() && (committed == null || committed.checksum() != in.checksum())) {
            throw new IOException("the file is valid, but " + notEmptyProblem());
        }
        return new EntityTransfer.Summary(items, before.get(0).fence().freeze() != null, warnings);
    }

    private @Nullable ExportLine firstLine(boolean allowsUnfrozen) throws IOException {
        ExportLine first = nextLine();
        if (first == null && before.stream().noneMatch(status -> status.fence().isImporting())) {
            throw new IOException("the file is empty, so its export may have failed. Nothing was imported");
        }
        if (first instanceof ExportLine.Header header) {
            check(header, allowsUnfrozen);
        }
        return first;
    }

    /** Returns whether a shard has data other than that of an uncommitted import. */
    private boolean hasData() {
        return before.stream()
                .anyMatch(status -> status.fence().isImporting()
                        ? committed != null && status.fence().isIn(committed.runId(), Phase.LOADED)
                        : !status.isEmpty());
    }

    private String notEmptyProblem() {
        return shards.type() + " is not empty, and an import never merges with existing data."
                + " Restore a backup of its empty shards, or import into a new cluster"
                + (committed == null ? "" : ". To finish the earlier import, pass its file again");
    }

    private void check(ExportLine.Header header, boolean allowsUnfrozen) throws IOException {
        if (!header.type().equals(shards.type())) {
            throw atLine("type: the file is an export of " + header.type() + ", not of " + shards.type()
                    + ". To rename the type, change this field");
        } else if (header.frozen() == null && !allowsUnfrozen) {
            throw new IOException(
                    "the file was exported without a freeze, so it may lack later writes, and messages and"
                            + " events that were in transit. Run `coracle entities freeze` and export again, or add"
                            + " --allow-unfrozen if an approximate copy is enough");
        }
    }

    /**
     * Unblocks the shards that this import has blocked but not yet loaded. Called when the import is refused because a
     * shard already has data.
     */
    private void reopenUnloadedShards() throws IOException {
        List<Status> statuses = shards.statuses();
        if (statuses.stream()
                .anyMatch(status -> !status.isEmpty() && !status.fence().isImporting())) {
            shards.changeFences(statuses, fence -> {
                Import run = fence.lastImport();
                return run != null && run.phase() == Phase.LOADING && run.items() == 0 ? fence.withImport(null) : fence;
            });
        }
    }

    private void prepareShards(ExportLine.@Nullable Header header, LongConsumer progress) throws IOException {
        List<ExportImportRequest.Step> first =
                RetriedRequest.awaitAll(before.size(), shard -> clear(shard, RowKeys.all(RowKeys.OWNED)));
        for (int shard = 0; shard < before.size(); shard++) {
            progress.accept(0);
            for (byte[] cursor = first.get(shard).cursor(); cursor.length > 0; progress.accept(0)) {
                cursor = clear(shard, cursor).await().cursor();
            }
        }
        for (String commandClass : header == null ? List.<String>of() : header.paused()) {
            var unused = RetriedRequest.awaitAll(
                    before.size(),
                    shard -> shards.send(shard, new ShardRequest.Pause(commandClass), classes -> classes));
        }
    }

    private RetriedRequest<ExportImportRequest.Step> clear(int shard, byte[] cursor) {
        return shards.step(shard, new ExportImportRequest.ClearImport(runId, cursor));
    }

    /** Sends the rest of the file to the shards, and returns the number of its items. */
    private long sendItems(@Nullable ExportLine first, boolean isDryRun, LongConsumer progress) throws IOException {
        boolean hasHeader = first instanceof ExportLine.Header;
        List<ShardQueue> queues = IntStream.range(0, before.size())
                .mapToObj(shard -> new ShardQueue(shard, isDryRun))
                .toList();
        long items = 0;
        ExportLine line = hasHeader ? nextLine() : first;
        for (; line instanceof ExportLine.Item item; line = nextLine()) {
            queues.get(shards.router().shardOf(item.key())).add(item);
            progress.accept(++items);
        }
        if (line instanceof ExportLine.Header || (line != null && nextLine() != null)) {
            throw atLine("kind: a header must be the first line, and an end the last; import one file at a time");
        } else if (line == null && hasHeader) {
            throw atLine("the file has no line of the kind \"end\", so it is truncated, or its export has failed");
        } else if (line instanceof ExportLine.End end && end.items() != null && end.items() != items) {
            throw atLine("items: is " + end.items() + ", but the file has " + items
                    + ". If you have added or removed lines on purpose, remove this field");
        }
        for (ShardQueue queue : queues) {
            queue.sendWhileAbove(0);
        }
        return items;
    }

    private void markLoaded(ExportLine.@Nullable Frozen frozen) throws IOException {
        long checksum = in.checksum();
        long freezeId = frozen == null ? 0 : HexFormat.fromHexDigitsToLong(frozen.id());
        shards.changeFences(
                statusesOf(runId),
                fence -> new ShardFence(
                        frozen == null ? fence.freeze() : new ShardFence.Freeze(freezeId, frozen.otherTypes(), false),
                        new Import(runId, Phase.LOADED, importOf(fence).items(), checksum, freezeId)));
    }

    private EntityTransfer.Summary open(long run) throws IOException {
        List<Status> statuses = statusesOf(run);
        shards.changeFences(statuses, fence -> {
            Import loaded = importOf(fence);
            return fence.withImport(
                    new Import(run, Phase.COMPLETE, loaded.items(), loaded.checksum(), loaded.freezeId()));
        });
        return new EntityTransfer.Summary(
                statuses.stream()
                        .mapToLong(status -> importOf(status.fence()).items())
                        .sum(),
                statuses.get(0).fence().freeze() != null,
                warnings);
    }

    private List<Status> statusesOf(long run) throws IOException {
        List<Status> statuses = shards.statuses();
        if (statuses.stream()
                .map(status -> status.fence().lastImport())
                .anyMatch(last -> last == null || last.runId() != run)) {
            throw new IOException("another import has replaced this one");
        }
        return statuses;
    }

    private static Import importOf(ShardFence fence) {
        return Objects.requireNonNull(fence.lastImport());
    }

    private @Nullable ExportLine nextLine() throws IOException {
        Map<String, @Nullable Object> object = in.next();
        try {
            ExportLine line = object == null ? null : json.read(object);
            if (json.warnings().size() > warnings.size()) {
                json.warnings().stream()
                        .skip(warnings.size())
                        .forEach(text -> warnings.add("line " + in.line() + ": " + text));
            }
            return line;
        } catch (IllegalArgumentException e) {
            throw atLine(String.valueOf(e.getMessage()));
        }
    }

    private IOException atLine(String problem) {
        return new IOException("line " + in.line() + ": " + problem);
    }

    private record NumberedItem(long line, ExportLine.Item item, byte[] bytes) {}

    /** The items of the import file that one shard has not yet confirmed as stored. */
    private final class ShardQueue {
        private final int shard;
        private final Deque<NumberedItem> unconfirmed = new ArrayDeque<>();
        private long unconfirmedBytes;
        private long confirmed;
        private @Nullable RetriedRequest<ExportImportRequest.Step> inFlight;

        /** Null unless this is a dry run. */
        private final @Nullable CheckedRowSet checkedRows;

        ShardQueue(int shard, boolean isDryRun) {
            this.shard = shard;
            checkedRows = isDryRun ? new CheckedRowSet() : null;
        }

        void add(ExportLine.Item item) throws IOException {
            byte[] bytes = ExportLine.CODEC.encode(item);
            if (bytes.length > MAX_ITEM_BYTES) {
                throw atLine("its value has " + bytes.length + " bytes, must not exceed " + Batch.MAX_COMMAND_BYTES
                        + "; move a part of the value into a table");
            }
            unconfirmed.add(new NumberedItem(in.line(), item, bytes));
            unconfirmedBytes += bytes.length;
            if (inFlight == null && unconfirmedBytes >= requestBytes) {
                send();
            }
            sendWhileAbove(2L * requestBytes);
        }

        /**
         * Sends queued items to the shard until the items that are not stored yet total at most {@code bytes} bytes.
         */
        void sendWhileAbove(long bytes) throws IOException {
            while (unconfirmedBytes > bytes) {
                ExportImportRequest.Step step = (inFlight == null ? send() : inFlight).await();
                inFlight = null;
                if (checkedRows != null) {
                    addRows(step, checkedRows);
                }
                for (; confirmed < step.stored(); confirmed++) {
                    unconfirmedBytes -= unconfirmed.removeFirst().bytes.length;
                }
                if (!step.failure().isEmpty()) {
                    throw new IOException("line " + unconfirmed.getFirst().line + ": " + step.failure());
                }
            }
        }

        private void addRows(ExportImportRequest.Step step, CheckedRowSet rows) throws IOException {
            Iterator<NumberedItem> sent = unconfirmed.iterator();
            for (ShardRowPage.Item checked : step.items()) {
                NumberedItem next = sent.next();
                String problem = checked.row().length == 0 ? "" : rows.add(checked.row(), next.item);
                if (!problem.isEmpty()) {
                    throw new IOException("line " + next.line + ": " + problem);
                }
            }
        }

        private RetriedRequest<ExportImportRequest.Step> send() {
            List<byte[]> items = new ArrayList<>();
            long bytes = 0;
            for (var next = unconfirmed.iterator(); next.hasNext() && bytes < requestBytes; ) {
                items.add(next.next().bytes);
                bytes += items.get(items.size() - 1).length;
            }
            long version = before.get(0).version();
            inFlight = shards.step(
                    shard,
                    checkedRows == null
                            ? new ExportImportRequest.ImportItems(version, runId, confirmed, items)
                            : new ExportImportRequest.CheckItems(version, confirmed, items));
            return inFlight;
        }
    }
}

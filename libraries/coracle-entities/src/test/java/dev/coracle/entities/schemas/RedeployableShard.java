package dev.coracle.entities.schemas;

import dev.coracle.RaftException;
import dev.coracle.effects.RecordingEffects;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Entities;
import dev.coracle.entities.EntityAdmin;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.internal.client.EntityAdminClient;
import dev.coracle.entities.internal.client.EntityClient;
import dev.coracle.entities.internal.client.EntityExporter;
import dev.coracle.entities.internal.client.EntityImporter;
import dev.coracle.entities.internal.client.EntityShardRouter;
import dev.coracle.entities.internal.client.ExportImportRequestSender;
import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.format.EventSchemaHistory;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.ShardRequest;
import dev.coracle.entities.internal.format.ShardResponse;
import dev.coracle.entities.internal.local.TestShardBatchContext.LocalCall;
import dev.coracle.entities.internal.rows.RowStore;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.RecordedSchemas;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.services.ServiceAndTaskHandlerRegistry;
import dev.coracle.entities.internal.services.UnitTestShardEnvironment;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.internal.shard.ShardAccess;
import dev.coracle.entities.internal.shard.UntaggedValues;
import dev.coracle.internal.foundation.extension.DecidingStateMachine;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** One shard whose rows stay while versions of the application take turns as its leader. */
final class RedeployableShard implements EntityShardRouter.Shard {
    /** A host's data directory. */
    static final class Directory implements SchemaRecordingStateMachine.SchemaStore {
        byte[] legacyShape;
        byte[] content;
        boolean isAccepted;
        String unreadyReason = "";
        List<Topic<?>> topics = List.of();

        @Override
        public List<Topic<?>> topics() {
            return topics;
        }

        Set<String> changedTopics = Set.of();

        @Override
        public Set<String> topicsChangedSinceUpgrade() {
            return changedTopics;
        }

        @Override
        public byte[] legacyShape() {
            return legacyShape;
        }

        @Override
        public byte[] read() {
            return content;
        }

        @Override
        public void write(byte[] bytes) {
            content = bytes;
        }

        @Override
        public boolean isAccepted() {
            return isAccepted;
        }

        @Override
        public String acceptAdvice() {
            return "accept it";
        }

        @Override
        public void setUnreadyReason(String reason) {
            unreadyReason = reason;
        }
    }

    final RecordingEffects<ShardRequest> log;
    private final Queue<LocalCall> calls = new ArrayDeque<>();
    private Instant now = Instant.ofEpochSecond(1_000_000);

    final List<Batch.Send> undelivered = new ArrayList<>();
    final List<Batch.Emit> events = new ArrayList<>();
    final ServiceAndTaskHandlerRegistry services = new ServiceAndTaskHandlerRegistry();
    Directory directory = new Directory();
    InMemoryShard machine;

    /** The level of the data directory, which a successful deployment raises. */
    private int level = 10;

    /** The level that the shard's log requires. */
    int requiredLevel = 11;

    private long term = 1;

    /** Whether the leader crashes when it next retries a timer or message as a suspect. */
    boolean crashesOnSuspect;

    /** Whether the leader decides no batch on its own. */
    boolean isPaused;

    RedeployableShard() {
        log = new RecordingEffects<>(Instant.EPOCH);
    }

    /** Creates an empty shard that continues the log of another, and can therefore take over that shard's rows. */
    RedeployableShard(RedeployableShard original) {
        log = original.log;
    }

    /** Starts a version, and returns why the version does not start or lead. A refused version changes nothing. */
    String tryDeploy(EntityType<?> type) {
        InMemoryShard next = new InMemoryShard(type, type.name() + "/0");
        next.setSchemaStore(directory);
        next.setEnvironment(new UnitTestShardEnvironment(services, () -> now, Runnable::run, now));
        String problem = next.startProblem(level);
        if (!problem.isEmpty()) {
            return "does not start: " + problem;
        }
        if (machine != null) {
            try {
                ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
                machine.snapshot().writeTo(snapshot);
                next.restore(new ByteArrayInputStream(snapshot.toByteArray()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        problem = next.schemaProblem();
        if (!problem.isEmpty()) {
            return "does not lead: " + problem;
        }
        machine = next;
        level = 10;
        settle();
        // Write the outcomes of the attempts that the last round has run.
        settle();
        return "";
    }

    <S> Entities<S> deploy(EntityType<S> type) {
        String problem = tryDeploy(type);
        if (!problem.isEmpty()) {
            throw new AssertionError(problem);
        }
        return caller(type);
    }

    <S> Entities<S> caller(EntityType<S> type) {
        return new EntityClient<>(EntitySchema.of(type), EntityShardRouter.toOne(this), null);
    }

    EntityAdmin admin() {
        return new EntityAdminClient(EntityShardRouter.toOne(this));
    }

    byte[] exportFile() throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        new EntityExporter(sender(), List::of).writeTo(file, items -> {});
        return file.toByteArray();
    }

    void importFile(byte[] file) throws IOException {
        new EntityImporter(sender(), new ByteArrayInputStream(file), 1).run(true, items -> {});
    }

    private ExportImportRequestSender sender() {
        return new ExportImportRequestSender("accounts", EntityShardRouter.toOne(this));
    }

    /** Removes the notes with a prefix from the history, because a leader of release ead0210e does not write them. */
    void removeNotes(String prefix) {
        editNotes(notes -> notes.removeIf(note -> note.startsWith(prefix)));
    }

    /** Notes a rename in the record {@code Account}, as an earlier release did when it assumed that rename. */
    void acceptRename(String formerName, String name) {
        Consumer<List<String>> edit = notes -> notes.add("renamed Account " + formerName + " Account " + name);
        editNotes(edit);
        directory.content = null;
        var stored = ShardAccess.rowsOf(machine).get(RowKeys.eventSchemas(), EventSchemaHistory.CODEC);
        if (stored != null) {
            Map<String, List<SchemaHistory.Entry>> topics = new HashMap<>(stored.topics());
            topics.replaceAll((topic, entries) -> withNotes(entries, edit));
            write(
                    RowKeys.eventSchemas(),
                    EventSchemaHistory.CODEC.encode(new EventSchemaHistory(
                            topics, stored.untagged(), stored.isTagged(), stored.unrecordedVersion())));
        }
    }

    private void editNotes(Consumer<List<String>> edit) {
        var recorded = machine.state().schemas.recorded();
        SchemaHistory history = recorded.withEntries(withNotes(recorded.history.entries(), edit)).history;
        write(RowKeys.schemaHistory(), SchemaHistory.CODEC.encode(history));
    }

    private static List<SchemaHistory.Entry> withNotes(List<SchemaHistory.Entry> entries, Consumer<List<String>> edit) {
        return entries.stream()
                .map(entry -> {
                    List<String> notes = new ArrayList<>(entry.notes());
                    edit.accept(notes);
                    return new SchemaHistory.Entry(
                            entry.role(),
                            entry.schemaId(),
                            entry.isUntagged(),
                            entry.isLive(),
                            entry.declarations(),
                            notes);
                })
                .toList();
    }

    /** Rewrites the stored values, the messages and the directory as release ead0210e stores them below level 9. */
    void forgetTags() {
        var schemas = machine.state().schemas;
        RecordedSchemas untagged = new RecordedSchemas(schemas.own, SchemaHistory.NONE, Map.of()).withOwnVersion(false);
        machine.rows().forEach(row -> write(row.key(), UntaggedValues.of(row).value()));
        undelivered.replaceAll(UntaggedValues::of);
        write(RowKeys.schemaHistory(), SchemaHistory.CODEC.encode(untagged.history));
        directory.content = null;
        forgetEventSchemas();
        level = 8;
    }

    /** Removes the schemas of events, which release ead0210e does not record. */
    void forgetEventSchemas() {
        events.replaceAll(event -> new Batch.Emit(event.topic(), new SchemaTaggedValue(event.event()).value()));
        rewriteEventHistory(null);
    }

    /** Rewrites the only schemas of the topics as a release of level 10 records them while its cluster has level 9. */
    void lowerEventsToLevel9() {
        var stored = ShardAccess.rowsOf(machine).get(RowKeys.eventSchemas(), EventSchemaHistory.CODEC);
        Map<String, List<SchemaHistory.Entry>> topics = new HashMap<>();
        stored.untagged()
                .forEach((topic, id) -> topics.put(topic, List.of(new SchemaHistory.Entry(topic, id, false, true))));
        rewriteEventHistory(EventSchemaHistory.CODEC.encode(
                new EventSchemaHistory(topics, stored.untagged(), false, stored.unrecordedVersion())));
    }

    private void rewriteEventHistory(byte[] history) {
        write(RowKeys.eventSchemas(), history);
        ShardSchemas reloaded = new ShardSchemas(machine.state().schemas.type);
        reloaded.guard.setStore(directory);
        reloaded.load(ShardAccess.rowsOf(machine));
        level = 9;
    }

    private void write(byte[] key, byte[] value) {
        ((RowStore) ShardAccess.rowsOf(machine)).write(List.of(new Batch.Write(key, value)));
    }

    void advance(Duration time) {
        now = now.plus(time);
        settle();
    }

    void deliver() {
        while (!undelivered.isEmpty()) {
            receive(ShardRequest.CODEC.decode(undelivered.remove(0).letter()));
        }
    }

    void receive(ShardRequest message) {
        machine.apply(message, log);
        settle();
    }

    private void settle() {
        if (isPaused) {
            return;
        }
        for (ShardRequest batch;
                (batch = machine.decide(ShardAccess.turn(calls, now, term, requiredLevel))
                                .orElse(null))
                        != null; ) {
            machine.apply(batch, log);
            if (crashesOnSuspect && ((Batch) batch).progress().mark() != null) {
                crashesOnSuspect = false;
                term++;
            }
            events.addAll(((Batch) batch).events());
            undelivered.addAll(((Batch) batch).messages());
        }
    }

    @Override
    public <T> CompletableFuture<T> call(
            ShardRequest request, DecidingStateMachine.Mode mode, Duration timeout, Function<ShardResponse, T> reader) {
        LocalCall call = new LocalCall(request, mode);
        if (mode == DecidingStateMachine.Mode.QUERY) {
            call.answer(machine.query(request));
        } else {
            calls.add(call);
            settle();
        }
        try {
            return CompletableFuture.completedFuture(reader.apply(call.outcome().orElseThrow()));
        } catch (RaftException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}

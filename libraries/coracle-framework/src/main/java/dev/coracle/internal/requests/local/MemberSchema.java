package dev.coracle.internal.requests.local;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import dev.coracle.internal.foundation.records.ClassSchemas;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.RecordCodecScope;
import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.WrappedRecordCodecs;
import dev.coracle.internal.foundation.records.WriterSchema;
import dev.coracle.internal.state.machine.EffectStateHandler.MismatchException;
import dev.coracle.internal.state.machine.MemberSchemaStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares each record class that a state machine uses with the class that wrote the member's data, and records it in
 * the {@link MemberSchemaStore} before its bytes can outlive the process. Thread-safe.
 */
public final class MemberSchema {
    /** The size of the largest value that a restore keeps as evidence of its writer. */
    private static final int MAX_SAMPLE_BYTES = 1 << 20;

    private final MemberSchemaStore file;
    private final @Nullable Class<?> commandType;
    private final @Nullable ClassLoader loader;

    /** The classes that this process has used outside of snapshots. They are checked and recorded. */
    private final Set<Class<?>> stored = ConcurrentHashMap.newKeySet();

    /** The classes that this process has used in snapshots. Guarded by {@code this}. */
    private final Set<Class<?>> inSnapshots = new HashSet<>();

    public MemberSchema(MemberSchemaStore file, Codec<?> commands, @Nullable ClassLoader loader) {
        this.file = file;
        this.loader = loader;
        commandType = WrappedRecordCodecs.recordClassOf(commands).orElse(null);
    }

    public MemberSchemaStore file() {
        return file;
    }

    /** Observes a codec whose values may stay encoded across a restart, as in a row, a timer or an event. */
    public void onStoredUse(Class<?> type, byte @Nullable [] decoded, byte[] request) {
        // The commands of the log are compared as declared codecs.
        if (!(decoded != null && type == commandType) && !stored.contains(type)) {
            onFirstStoredUse(type, decoded, request);
        }
    }

    private synchronized void onFirstStoredUse(Class<?> type, byte @Nullable [] decoded, byte[] request) {
        List<Class<?>> types = List.of(type);
        boolean decoding = decoded != null;
        Map<Class<?>, byte[]> samples = decoded == null ? Map.of() : Map.of(type, decoded);
        // A value inside the request was encoded by a caller, whose classes are not recorded.
        boolean isFromCaller = decoded != null
                && decoded.length <= request.length
                && new String(request, ISO_8859_1).contains(new String(decoded, ISO_8859_1));
        WriterSchema writer = isFromCaller ? file.served().withComplete(false) : file.served();
        ClassSchemas.Comparison comparison =
                ClassSchemas.compare(writer, types, namesInUse(types), decoding, samples, loader);
        file.require(comparison.changes(), WriterSchema.UNKNOWN, "the stored records");
        // If an unknown class decodes a value, then some writer was not observed, such as a client.
        file.update(schema -> schema.withSuccessors(comparison.successors())
                .plusStored(ClassSchemas.of(types))
                .withComplete(schema.isComplete() && !(decoding && comparison.hasUnknown())));
        stored.add(type);
    }

    private synchronized ClassSchemas.Comparison checkRestore(Set<Class<?>> types, Map<Class<?>, byte[]> samples) {
        ClassSchemas.Comparison comparison =
                ClassSchemas.compare(file.served(), types, namesInUse(types), true, samples, loader);
        file.require(comparison.changes(), WriterSchema.UNKNOWN, "the snapshot");
        return comparison;
    }

    private Set<String> namesInUse(Collection<Class<?>> further) {
        return Stream.of(stored, inSnapshots, further)
                .flatMap(Collection::stream)
                .map(Class::getName)
                .collect(Collectors.toSet());
    }

    /**
     * Checks that a member without data can read its leader's, and records the leader's schema.
     *
     * @throws MismatchException if it cannot
     */
    public synchronized void admit(WriterSchema leader) {
        try {
            inherit(leader, stored, "the data of this new member's leader");
        } catch (MismatchException e) {
            // The classes that have written the initial state must not keep a corrected application out.
            file.update(schema -> WriterSchema.of(schema.declared()));
            file.onRefusedData();
            throw e;
        }
    }

    /**
     * Checks that a member with data can read a snapshot of its leader, and records the leader's schema. The restore
     * compares the classes that are not known in advance.
     *
     * @throws MismatchException if it cannot
     */
    public synchronized void admitSnapshot(WriterSchema leader) {
        // If both members have the same record of a class, it may be outdated, and no longer occur in any snapshot.
        CodecSchema own = file.served().snapshots();
        Set<Class<?>> readers = new HashSet<>(ClassSchemas.load(leader.snapshots(), loader));
        readers.removeIf(type -> own.has(type.getName())
                && SchemaChanges.of(leader.snapshots().select(type.getName()::equals), own)
                        .isEmpty());
        readers.addAll(inSnapshots);
        inherit(leader, readers, "the leader's snapshot");
    }

    /**
     * Compares the classes that will decode a leader's data with the leader's, and also those whose first use has
     * passed.
     */
    private void inherit(WriterSchema leader, Set<Class<?>> readers, String data) {
        // The leader has not observed the classes that only this member's reads have used.
        WriterSchema writer = leader.withComplete(false);
        Set<String> inUse = namesInUse(readers);
        SchemaChanges changes = file.changesFrom(leader)
                .plus(ClassSchemas.compare(writer, readers, inUse, true, Map.of(), loader)
                        .changes())
                .plus(ClassSchemas.compare(writer, stored, inUse, false, Map.of(), loader)
                        .changes());
        file.require(changes, leader, data);
        file.inherit(leader);
    }

    /** Returns a view of a state machine that notes and checks the codecs of its snapshots. */
    public <C, R extends @Nullable Object> StateMachine<C, R> observe(StateMachine<C, R> machine) {
        return new StateMachine<>() {
            @Override
            public R apply(C command) {
                return machine.apply(command);
            }

            @Override
            public PinnedState snapshot() {
                Set<Class<?>> used = new HashSet<>();
                PinnedState pinned = RecordCodecScope.call(noting(used, null), machine::snapshot);
                return new PinnedState() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        RecordCodecScope.run(noting(used, null), () -> pinned.writeTo(out));
                        onSnapshot(used);
                    }

                    @Override
                    public void close() {
                        pinned.close();
                    }
                };
            }

            @Override
            public void restore(InputStream in) throws IOException {
                Set<Class<?>> used = new HashSet<>();
                Map<Class<?>, byte[]> samples = new HashMap<>();
                try {
                    RecordCodecScope.run(noting(used, samples), () -> machine.restore(in));
                } catch (IOException | RuntimeException e) {
                    // A mismatch explains the failure better than the codec can.
                    var unused = checkRestore(used, samples);
                    throw e;
                }
                ClassSchemas.Comparison comparison = checkRestore(used, samples);
                file.update(schema -> schema.withSuccessors(comparison.successors()));
                onSnapshot(used);
            }
        };
    }

    /**
     * Returns a listener that collects the classes of a snapshot. The values that it merely copies are not among them.
     *
     * @param samples receives the first value of each class in a restore, and is null while a snapshot is written
     */
    private RecordCodecScope.Listener noting(Set<Class<?>> used, @Nullable Map<Class<?>, byte[]> samples) {
        return (type, decoded, request) -> {
            if ((decoded == null) != (samples == null)) {
                onStoredUse(type, decoded, request);
            } else if (used.add(type) && samples != null && decoded != null && decoded.length <= MAX_SAMPLE_BYTES) {
                samples.put(type, decoded);
            }
        };
    }

    /** Records the classes of a whole snapshot. The fields that they lack are thus gone from the data. */
    private synchronized void onSnapshot(Set<Class<?>> used) {
        inSnapshots.addAll(used);
        file.update(schema -> schema.withSnapshots(schema.snapshots().plus(ClassSchemas.of(used))));
    }
}

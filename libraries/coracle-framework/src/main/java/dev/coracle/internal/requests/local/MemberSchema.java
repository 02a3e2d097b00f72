package dev.coracle.internal.requests.local;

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
import java.util.HashSet;
import java.util.List;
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
    public void onStoredUse(Class<?> type, boolean decoding) {
        // The commands of the log are compared as declared codecs.
        if (!(decoding && type == commandType) && !stored.contains(type)) {
            onFirstStoredUse(type, decoding);
        }
    }

    private synchronized void onFirstStoredUse(Class<?> type, boolean decoding) {
        List<Class<?>> types = List.of(type);
        ClassSchemas.Comparison comparison = check(types, decoding, "the stored records");
        // If an unknown class decodes a value, then some writer was not observed, such as a client.
        file.update(schema -> schema.withSuccessors(comparison.successors())
                .plusStored(ClassSchemas.of(types))
                .withComplete(schema.isComplete() && !(decoding && comparison.hasUnknown())));
        stored.add(type);
    }

    private synchronized ClassSchemas.Comparison check(Collection<Class<?>> types, boolean decoding, String data) {
        ClassSchemas.Comparison comparison = ClassSchemas.compare(file.served(), types, namesInUse(types), decoding);
        file.require(comparison.changes(), WriterSchema.UNKNOWN, data);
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
            inherit(leader, new HashSet<>(), "the data of this new member's leader");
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

    /** Compares the given classes with a leader's, and also those whose first use has passed. */
    private void inherit(WriterSchema leader, Set<Class<?>> readers, String data) {
        readers.addAll(stored);
        // The leader has not observed the classes that only this member's reads have used.
        SchemaChanges classes = ClassSchemas.compare(leader.withComplete(false), readers, namesInUse(readers), true)
                .changes();
        file.require(file.changesFrom(leader).plus(classes), leader, data);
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
                PinnedState pinned = RecordCodecScope.call(noting(used, false), machine::snapshot);
                return new PinnedState() {
                    @Override
                    public void writeTo(OutputStream out) throws IOException {
                        RecordCodecScope.run(noting(used, false), () -> pinned.writeTo(out));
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
                try {
                    RecordCodecScope.run(noting(used, true), () -> machine.restore(in));
                } catch (IOException | RuntimeException e) {
                    // A mismatch explains the failure better than the codec can.
                    var unused = check(used, true, "the snapshot");
                    throw e;
                }
                ClassSchemas.Comparison comparison = check(used, true, "the snapshot");
                file.update(schema -> schema.withSuccessors(comparison.successors()));
                onSnapshot(used);
            }
        };
    }

    /** Returns a listener that collects the classes of a snapshot. The values that it merely copies are not among them. */
    private RecordCodecScope.Listener noting(Set<Class<?>> used, boolean restoring) {
        return (type, decoding) -> {
            if (decoding == restoring) {
                used.add(type);
            } else {
                onStoredUse(type, decoding);
            }
        };
    }

    /** Records the classes of a whole snapshot. The fields that they lack are thus gone from the data. */
    private synchronized void onSnapshot(Set<Class<?>> used) {
        inSnapshots.addAll(used);
        file.update(schema -> schema.withSnapshots(schema.snapshots().plus(ClassSchemas.of(used))));
    }
}

package dev.coracle.entities.internal.schema;

import dev.coracle.entities.internal.format.SchemaHistory.Entry;
import dev.coracle.entities.internal.schema.SchemaNotes.Reader;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Checks the schemas that cannot refuse a deployment: retired ones, and those of events. The previous version may have
 * been unable to read such a schema, so the running version is compared with the last one that could.
 *
 * @param declarations returns the declarations that the running version uses for a schema
 * @param isChecked tests whether the deployment has already checked a schema
 */
record DeferredSchemaCheck(
        RoleHistory history, long versionId, Function<Entry, Set<String>> declarations, Predicate<Entry> isChecked) {
    /** Bounds the notes of a schema. A rollback to an earlier reader is checked like a new version. */
    private static final int MAX_READERS = 4;

    /** Checks a schema against its last reader's schema, that one against its own last reader's, and so on. */
    List<String> refusalsOf(Entry first) {
        Set<Entry> visited = new HashSet<>();
        for (Entry entry = first; !isVerified(entry) && visited.add(entry); entry = lastReaderOf(entry)) {
            List<String> refusals =
                    history.inconsistenciesOf(entry, lastReaderOf(entry), declarations.apply(entry), false);
            if (!refusals.isEmpty()) {
                return refusals;
            }
        }
        return List.of();
    }

    private boolean isVerified(Entry entry) {
        return isChecked.test(entry)
                || entry.schemaId() == history.ownId
                || new SchemaNotes(entry.notes()).readers.contains(own());
    }

    /** Returns the entry itself if there is nothing to compare it with. */
    private Entry lastReaderOf(Entry entry) {
        List<Reader> readers = new SchemaNotes(entry.notes()).readers;
        Entry reader = readers.isEmpty()
                ? history.previous
                : history.find(readers.get(readers.size() - 1).schemaId());
        return reader == null || reader.schemaId() == history.ownId || entry.isUntagged() ? entry : reader;
    }

    /** Returns the entry to record. The running version becomes its last reader, unless it refuses the schema. */
    Entry updated(Entry entry) {
        boolean isReadable = refusalsOf(entry).isEmpty();
        SchemaNotes notes = new SchemaNotes(history.notesOf(isReadable ? entry : entry.retired()));
        if (isReadable) {
            notes.readers.remove(own());
            notes.readers.add(own());
            notes.readers
                    .subList(0, Math.max(0, notes.readers.size() - MAX_READERS))
                    .clear();
        } else if (notes.readers.isEmpty() && history.previous != null) {
            notes.readers.add(new Reader(history.previous.schemaId(), 0));
        }
        return new Entry(
                entry.role(),
                entry.schemaId(),
                false,
                entry.isLive(),
                isReadable ? List.copyOf(declarations.apply(entry)) : entry.declarations(),
                notes.encode());
    }

    private Reader own() {
        return new Reader(history.ownId, versionId);
    }
}

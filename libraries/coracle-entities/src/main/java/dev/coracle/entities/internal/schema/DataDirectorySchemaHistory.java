package dev.coracle.entities.internal.schema;

import dev.coracle.Codec;
import dev.coracle.entities.internal.conversion.ValueSchema;
import dev.coracle.entities.internal.format.SchemaHistory;
import dev.coracle.internal.foundation.extension.SchemaRecordingStateMachine.SchemaStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The history of an entity type in a host's data directory: the application versions that have run, and the schemas of
 * the last one. A version is recorded only after it has passed a shard's schema check. Otherwise a rejected version
 * would count as an allowed rollback after a restart.
 */
record DataDirectorySchemaHistory(SchemaVersion own, SchemaStore store) {
    private static final Codec<Content> CODEC = Codec.records(Content.class);

    /**
     * The content of the file {@code schemas-TYPE}.
     *
     * @param versions the IDs of the entity type's versions that have run on this host or led one of its shards, oldest
     *     first
     * @param last the last version's schemas. Lists the retired versions only while no value needs a declaration
     */
    private record Content(List<Long> versions, SchemaHistory last, List<byte[]> schemas) {}

    /** Returns the schemas of the last version that ran here. The result is empty if that version is unknown. */
    RecordedSchemas lastVersion() {
        Content content = read();
        if (content == null) {
            return legacySchemas();
        }
        Map<Long, ValueSchema> schemas = new HashMap<>();
        content.schemas.stream().map(ValueSchema::decode).forEach(schema -> schemas.put(schema.id, schema));
        return new RecordedSchemas(own, content.last, schemas);
    }

    /**
     * Returns the schemas from the legacy schema file of earlier Coracle releases. The result is empty if that file is
     * missing or unreadable.
     */
    RecordedSchemas legacySchemas() {
        return legacy().toHistory(own);
    }

    /**
     * Returns true if the host has had no replica of this entity type since the host last started. The host's schema
     * history may then be out of date.
     */
    boolean hasNoReplicas() {
        byte[] bytes = store.read();
        return bytes != null && bytes.length == 0;
    }

    boolean hasRunOwnVersion() {
        return versions().contains(own.id) || legacy().describes(own);
    }

    /**
     * Returns true if, for a given shard, the running application version is a rollback to an older version. Two
     * conditions must hold: this host has run the version before, and a version that has led the shard appears at the
     * same or a later position in this host's history. Versions that are missing from that history are ignored, because
     * their age is unknown.
     */
    boolean isRollbackFrom(List<Long> shardVersions) {
        List<Long> versions = versions();
        int position = versions.indexOf(own.id);
        return legacy().describes(own)
                || (position >= 0 && versions.stream().skip(position).anyMatch(shardVersions::contains));
    }

    /**
     * Adds the running version to this history, together with the versions in a shard's history. Called after the
     * running version has passed that shard's schema check.
     */
    void record(SchemaHistory shard) {
        synchronized (store) {
            Content before = read();
            // Remember permanently whether any shard has started to prefix its values with schema IDs.
            RecordedSchemas last = RecordedSchemas.empty(own)
                    .withOwnVersion(shard.isTagged() || (before != null && before.last.isTagged()));
            List<byte[]> schemas = last.history.entries().stream()
                    .map(entry -> last.schemaOf(entry).bytes)
                    .toList();
            SchemaHistory history = last.history.withRetiredVersions(retiredVersions(shard));
            byte[] bytes = CODEC.encode(new Content(versionsWith(shard.versions()), history, schemas));
            if (!Arrays.equals(bytes, store.read())) {
                store.write(bytes);
            }
        }
        store.setUnreadyReason("");
    }

    /** Returns the retired versions, or none if stored values need a declaration of the running version. */
    private List<Long> retiredVersions(SchemaHistory shard) {
        if (shard.current() != own.id) {
            // The shard shows what this version needs only after this version has led it.
            RecordedSchemas last = lastVersion();
            return last.history.entries().stream()
                            .allMatch(entry -> last.declarationsFor(entry).isEmpty())
                    ? last.history.retiredVersions()
                    : List.of();
        }
        boolean needsDeclarations = shard.entries().stream()
                .anyMatch(entry -> entry.isLive() && !entry.declarations().isEmpty());
        return needsDeclarations ? List.of() : shard.retiredVersions();
    }

    /**
     * Merges a shard's list of application versions into this host's list, oldest first. A version that is new to this
     * host is inserted before its successor in the shard's list.
     */
    private List<Long> versionsWith(List<Long> shardVersions) {
        List<Long> versions = new ArrayList<>(versions());
        if (!versions.contains(own.id)) {
            versions.add(own.id);
        } else if (!shardVersions.contains(own.id)) {
            // The running application version has never led this shard, so it is unknown whether the shard's versions
            // are older or newer. Leave them out.
            return versions;
        }
        int next = shardVersions.contains(own.id) ? versions.size() : versions.indexOf(own.id);
        for (int i = shardVersions.size() - 1; i >= 0; i--) {
            if (!versions.contains(shardVersions.get(i))) {
                versions.add(next, shardVersions.get(i));
            }
            next = Math.min(next, versions.indexOf(shardVersions.get(i)));
        }
        return versions;
    }

    private List<Long> versions() {
        Content content = read();
        return content == null ? List.of() : content.versions;
    }

    private @Nullable Content read() {
        byte[] bytes = store.read();
        try {
            return bytes == null || bytes.length == 0 ? null : CODEC.decode(bytes);
        } catch (IllegalArgumentException e) {
            warnUnreadable("schemas", e);
            return null;
        }
    }

    private LegacySchemaFile legacy() {
        byte[] bytes = store.legacyShape();
        try {
            return bytes == null ? new LegacySchemaFile(List.of()) : LegacySchemaFile.parse(bytes);
        } catch (IllegalArgumentException e) {
            warnUnreadable("shape", e);
            return new LegacySchemaFile(List.of());
        }
    }

    void warnUnreadable(String file, RuntimeException cause) {
        own.warnOnce("the " + file + " file of \"" + own.typeName + "\" in the data directory is unreadable, and is"
                + " ignored: " + cause.getMessage());
    }
}

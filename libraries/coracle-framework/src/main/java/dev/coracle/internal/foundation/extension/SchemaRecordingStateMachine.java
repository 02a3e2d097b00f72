package dev.coracle.internal.foundation.extension;

import dev.coracle.effects.Topic;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DecidingStateMachine} on a host that detects incompatible changes to the application's classes. It records
 * the schemas of its stored values in the replicated state, and compares the current classes with those schemas. For
 * Coracle's own modules; applications do not need this interface.
 *
 * @hidden
 */
public interface SchemaRecordingStateMachine {
    /**
     * Gives access to the schemas that a host's data directory stores for one group type. All of the host's replicas of
     * that type share one instance. Thread-safe. For Coracle's own modules; applications do not need this interface.
     *
     * @hidden
     */
    interface SchemaStore {
        /**
         * Returns the schema that an older Coracle release (data format version 8 or lower) left in the data directory,
         * or null if there is none. That schema describes the codecs declared with {@code GroupType.namedCodec}.
         */
        byte @Nullable [] legacyShape();

        /**
         * Returns the serialized schemas that {@link #write} last stored, in this or an earlier run of the host, or
         * null if none were ever stored.
         *
         * <p>Returns an empty array if the stored schemas may be outdated, because the host has since been started
         * without a replica of this group type.
         */
        byte @Nullable [] read();

        /**
         * Stores the given serialized schemas in the host's data directory, replacing the previous ones. If the file
         * cannot be written, logs a warning and returns normally.
         */
        void write(byte[] bytes);

        /**
         * Returns true if the operator has used the {@code acceptCodecShape} setting to accept incompatible changes to
         * the classes that the application stores.
         */
        boolean isAccepted();

        /**
         * Returns a sentence for error messages, which tells the operator how to start the host despite an incompatible
         * schema change.
         */
        String acceptAdvice();

        /** Marks the host as not ready to serve requests, for the given reason. An empty reason removes the mark. */
        void setUnreadyReason(String reason);

        /** Returns the topics for which the host has a publisher. */
        default List<Topic<?>> topics() {
            return List.of();
        }

        /**
         * Returns the names of the topics whose records would misread the events that this host stored below level 10,
         * without a schema.
         */
        default Set<String> topicsChangedSinceUpgrade() {
            return Set.of();
        }
    }

    /**
     * Returns a checksum of the schemas of the classes that the application stores. The host uses the checksum to
     * compute the ID that an operator passes to {@code acceptCodecShape} to accept a schema change.
     */
    int schemaChecksum();

    /**
     * Gives this state machine access to the schemas that are stored in the host's data directory. Called once, before
     * any schema check or query.
     */
    void setSchemaStore(SchemaStore store);

    /**
     * Checks at startup that the application's classes are compatible with the stored schemas. Returns the reason why
     * the host must not start, or the empty string if it may. The host calls this method on a state machine instance
     * that it never opens.
     *
     * @param requiredLevel the data format version that the cluster required when the host last ran
     */
    String startProblem(int requiredLevel);

    /**
     * Checks that the application's classes are compatible with the schemas in the replicated state. Returns the reason
     * why this replica cannot act as leader, or the empty string if it can. After a start, the host does not become
     * ready while one of its replicas has such a problem. Called only when the replica has caught up, from any thread.
     */
    String schemaProblem();

    /**
     * Returns whether this state machine can serve queries. The result is false until the schemas of the application's
     * classes have been recorded in the replicated state. Queries that arrive before then must be retried.
     */
    boolean servesQueries();
}

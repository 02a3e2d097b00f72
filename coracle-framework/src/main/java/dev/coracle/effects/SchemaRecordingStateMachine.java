package dev.coracle.effects;

import org.jspecify.annotations.Nullable;

/**
 * A hosted {@link DecidingStateMachine} that records the schemas of its stored values in its own state, and checks the
 * application's types against those schemas. For Coracle's own modules; applications do not need this interface.
 */
public interface SchemaRecordingStateMachine {
    /**
     * Gives access to the schemas that a host's data directory stores for one group type. All of the host's replicas of
     * that type share one instance. Thread-safe. For Coracle's own modules; applications do not need this interface.
     */
    interface SchemaStore {
        /**
         * Returns the schema of the group type's {@code GroupType.namedCodec} codecs, as stored by an older Coracle
         * release (format level 8 or lower). Returns null if the data directory has no such schema.
         */
        byte @Nullable [] legacyShape();

        /**
         * Returns the bytes that were last passed to {@link #write}, even before a restart, or null if nothing was ever
         * written. Returns an empty array if, after that write, the host has been started without a replica of this
         * group type. The written bytes may be outdated in that case.
         */
        byte @Nullable [] read();

        /** Replaces the stored bytes. If the file cannot be written, logs a warning and returns normally. */
        void write(byte[] bytes);

        /**
         * Returns true if the operator has used the {@code acceptCodecShape} setting to accept the changes to the
         * application's types.
         */
        boolean isAccepted();

        /** Returns the sentence that tells an operator how to accept the application's current types. */
        String acceptAdvice();

        /** Keeps the host from being ready for the given reason, or ends that state if the reason is empty. */
        void setUnreadyReason(String reason);
    }

    /**
     * Returns a checksum of the application's types. The host derives from it the ID that an operator passes to
     * {@code acceptCodecShape} to accept a schema change.
     */
    int schemaChecksum();

    /** Supplies the schemas in the host's data directory. Called once, before any schema check or query. */
    void setSchemaStore(SchemaStore store);

    /**
     * Returns why the host must not start with the application's types, or the empty string if the host may start.
     * Called on a state machine that is never opened.
     *
     * @param requiredLevel the format level that the cluster required when the host last ran
     */
    String startProblem(int requiredLevel);

    /**
     * Returns why this replica cannot lead with the application's types, or the empty string if the replica can lead. A
     * starting host is not ready while one of its replicas has such a problem. Called only when the replica has caught
     * up, from any thread.
     *
     * @param requiredLevel the format level that the cluster requires
     */
    String schemaProblem(int requiredLevel);

    /**
     * Returns whether this state machine can serve queries. It cannot until the application's schemas have been
     * recorded, so earlier queries must be retried.
     */
    boolean servesQueries();
}

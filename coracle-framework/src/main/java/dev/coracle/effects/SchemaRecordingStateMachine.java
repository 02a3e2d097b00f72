package dev.coracle.effects;

import org.jspecify.annotations.Nullable;

/**
 * A hosted {@link DecidingStateMachine} that records the schemas of its stored values in its own state, and checks the
 * application's types against those schemas. For Coracle's own modules; applications do not need this interface.
 */
public interface SchemaRecordingStateMachine {
    /**
     * What a host's data directory knows about the schemas of one group type. All of the host's replicas of that type
     * share one instance. Thread-safe. For Coracle's own modules; applications do not need this interface.
     */
    interface SchemaStore {
        /**
         * Returns the schema that a release up to level 8 stored for the type's {@code GroupType.namedCodec} codecs, or
         * null if the directory has no such schema.
         */
        byte @Nullable [] legacyShape();

        /**
         * Returns the bytes that were last passed to {@link #write}, possibly before a restart, or null if none were. If the
         * host has since started without any replica of this group type, those bytes may be outdated, so this method returns
         * an empty array instead.
         */
        byte @Nullable [] read();

        /** Replaces the stored bytes. If the file cannot be written, logs a warning and returns normally. */
        void write(byte[] bytes);

        /** Returns true if the operator has accepted the application's current types with {@code acceptCodecShape}. */
        boolean isAccepted();

        /** Returns the sentence that tells an operator how to accept the application's current types. */
        String acceptAdvice();

        /** Keeps the host from being ready for the given reason, or ends that state if the reason is empty. */
        void setUnreadyReason(String reason);
    }

    /** Returns a checksum of the application's types, from which the host derives the ID for {@code acceptCodecShape}. */
    int schemaChecksum();

    /** Supplies the host's store. Called once, before any of the methods below. */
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

    /** Returns false while queries must be retried, because the application's schemas have not been recorded yet. */
    boolean servesQueries();
}

package dev.coracle.internal.state;

import dev.coracle.internal.records.CodecSchema;
import dev.coracle.internal.records.SchemaChanges;
import dev.coracle.internal.records.WriterSchema;

/** The stored schema of a running member's data, and the changes that the member accepts. Implementations are thread-safe. */
public interface MemberSchemaStore {
    /** Returns the schema for clients, new members and backups. */
    WriterSchema served();

    /** Returns the codecs that the member's snapshots were seen to use. */
    CodecSchema snapshots();

    void setSnapshots(CodecSchema codecs);

    /**
     * Requires that the application or the writer accepts the changes, and remembers the renames among them.
     *
     * @param data the data that would be misread, for the message
     * @throws EffectStateHandler.MismatchException if a change is not accepted
     */
    void require(SchemaChanges changes, WriterSchema writer, String data);

    /** Called when the member has a leader, and therefore data that depends on the application's codecs. */
    void onData();

    /**
     * Forgets the application's codecs, unless some data depends on them. Called when a new member has refused its
     * leader's data or a backup, so that the directory does not refuse the corrected application.
     */
    void onRefusedData();

    /**
     * Stores the previous start's schema again if the application has removed some types or fields. Called when the
     * member has failed to decode its data. The data probably still contains them, so the schema must keep listing
     * them, or a later release could reuse their positions.
     */
    void onUndecodableData();
}

package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.records.SchemaChanges;
import dev.coracle.internal.foundation.records.WriterSchema;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The stored schema of a running member's data, and the changes that the member accepts. Implementations are thread-safe. */
public interface MemberSchemaStore {
    /** Returns the schema for clients, other members and backups. Its declared codecs are the application's. */
    WriterSchema served();

    /** Changes the recorded classes, and stores them. */
    void update(UnaryOperator<WriterSchema> change);

    /** Returns the IDs of all changes that this member accepts. */
    Set<String> accepted();

    /** Returns the incompatible changes from a writer's declared and stored codecs to the application's. */
    SchemaChanges changesFrom(WriterSchema writer);

    /** Records that this member's data will include a writer's, whose {@linkplain #changesFrom changes} it accepts. */
    void inherit(WriterSchema writer);

    /** Returns the error message for changes with which the given data would be misread. */
    String refusal(SchemaChanges changes, String data);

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

    /** Notes the types and fields that only the leader has, for {@link #onUndecodableData}. */
    void onLeader(WriterSchema leader);

    /**
     * Stores the types and fields that the previous start or a leader had, and that the application lacks. Called when
     * the member has failed to decode its data. The data probably contains them, so the schema must keep listing
     * them, or a later release could reuse their positions.
     */
    void onUndecodableData();
}

package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.requests.rpc.AddressedRequest;
import java.util.List;

/**
 * The steps of restoring a backup into a running cluster. The client asks one host for a plan, uploads each group's log
 * to the host that the plan names, and then activates all groups with a single log entry. A request starts with its
 * step's ordinal, so the order of the constants is part of the wire format.
 */
public enum RestoreStep {
    /**
     * Asks a host to plan the restore that a {@link Request} describes. The response is a
     * {@code GroupCatalogueCommand.Found} command, which the client later sends in the {@link #COMMIT} step.
     */
    PLAN,
    /**
     * Starts the upload of a group's snapshot. The requests of this step and the following ones, up to
     * {@link #END_LOG}, carry a key that identifies the upload. They also carry a sequence number, which starts at 0
     * for each upload.
     */
    BEGIN_SNAPSHOT,
    SNAPSHOT_DATA,
    END_SNAPSHOT,
    ENTRIES,
    /** Ends the upload of a log, and makes the log durable. */
    END_LOG,
    /**
     * Asks a host to postpone the expiry of the given uploaded logs. Fails if the host has already discarded one of
     * them.
     */
    RENEW,
    /** Discards the uploaded logs that the request identifies. */
    ABORT,
    COMMIT,
    /**
     * Waits until the receiving host has started a group's new replica from the restored log. If the new replica
     * replaces an old one, also waits until the old one has stopped accepting requests.
     */
    AWAIT,
    /**
     * Asks a host for its wall-clock time, and for the cluster ID and term of each of its replicas.
     */
    TERMS,
    /**
     * Sends the schema of an uploaded log. The host discards the log if its application would misread it. Older
     * releases do not know this step.
     */
    SCHEMA;

    /**
     * A client's request to restore groups from a backup.
     *
     * @param declarations the declarations of the groups to restore. Of each declaration's {@code traits}, only the
     *     type name is used
     * @param replaces whether existing groups with the same names are overwritten
     */
    public record Request(List<GroupDeclaration> declarations, List<String> groups, boolean replaces) {
        public ByteWriter write(ByteWriter out) {
            return out.list(declarations, GroupDeclaration::write)
                    .list(groups, (group, each) -> each.text(group))
                    .bool(replaces);
        }

        public static Request read(ByteReader in) throws MalformedException {
            return new Request(
                    in.list("declarations", GroupDeclaration::read),
                    in.list("groups", each -> each.text("group")),
                    in.bool("replaces"));
        }
    }

    /** A request for one step, with the step's own encoded arguments. */
    public record Call(RestoreStep step, Long receiver, byte[] arguments) implements AddressedRequest {
        public static final WireFormat<Call> FORMAT = new WireFormat<>(
                (call, out) ->
                        out.int8(call.step.ordinal()).int64(call.receiver).rest(call.arguments),
                in -> new Call(in.oneOf("step", List.of(values())), in.int64("receiver"), in.rest()));
    }

    /** Returns the request for this step to the given host, or to any host if that is 0. */
    public Call to(long host, ByteWriter arguments) {
        return new Call(this, host, arguments.toByteArray());
    }
}

package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.Declaration;
import java.util.List;

/**
 * The calls of a restore into a running cluster. The client has one host plan it, writes each group's log to the host that the plan
 * names, and then has all groups take effect in one entry. A request begins with the number of its step, so the order is a format.
 */
public enum RestoreStep {
    /** A {@link Request}. The reply is the {@code CatalogueCommand.Found} for {@link #COMMIT}. */
    PLAN,
    /** The steps from here to {@link #END_LOG} write a log. Each request has the log's key and a sequence number, which starts at 0 for each key. */
    BEGIN_SNAPSHOT,
    SNAPSHOT_DATA,
    END_SNAPSHOT,
    ENTRIES,
    /** Makes the log durable. */
    END_LOG,
    /** Keeps the logs with some keys for another while, and fails if one is gone. */
    RENEW,
    /** Drops the logs with some keys. */
    ABORT,
    COMMIT,
    /** Replies when the receiver's replica of a group has started from its log, and the one that it replaces takes no more requests. */
    AWAIT,
    /** The reply has the receiver's time, and the cluster id and the term of each of its replicas. Release 4d560711 lacks this step. */
    TERMS;

    /**
     * What a client wants to restore.
     *
     * @param declarations of their traits, only the names of the types count
     * @param replaces whether groups that exist are replaced
     */
    public record Request(List<Declaration> declarations, List<String> groups, boolean replaces) {
        public ByteWriter write(ByteWriter out) {
            return out.list(declarations, Declaration::write)
                    .list(groups, (group, each) -> each.text(group))
                    .bool(replaces);
        }

        public static Request read(ByteReader in) throws MalformedException {
            return new Request(
                    in.list("declarations", Declaration::read),
                    in.list("groups", each -> each.text("group")),
                    in.bool("replaces"));
        }
    }

    /** Begins a request to a host. */
    public ByteWriter to(long host) {
        return new ByteWriter().int8(ordinal()).int64(host);
    }

    public static RestoreStep read(ByteReader in) throws MalformedException {
        int number = in.int8("step");
        ByteReader.require(number < values().length, "step", number + " is not known here");
        return values()[number];
    }
}

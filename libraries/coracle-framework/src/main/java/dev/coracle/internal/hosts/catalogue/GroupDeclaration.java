package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.List;

/**
 * A group or shard set that the application has declared should exist.
 *
 * @param shards the number of shards, or 0 for a single group
 * @param since the application version that every host must have before the groups are created, or 0 for any
 */
public record GroupDeclaration(String name, int shards, ImmutableGroupProperties traits, int since) {
    public GroupDeclaration {
        GroupNames.require("name", name);
        if (shards < 0 || shards > GroupCatalogueState.MAX_GROUPS) {
            throw new IllegalArgumentException("shards: " + shards + " must be 1 to " + GroupCatalogueState.MAX_GROUPS);
        }
        if (since < 0) {
            throw new IllegalArgumentException("since: " + since + " must not be negative");
        }
    }

    /** Returns the names of the declared groups. */
    public List<String> groupNames() {
        return GroupNames.ofSet(name, shards);
    }

    public void write(ByteWriter out) {
        traits.write(out.text(name).int32(shards));
        out.int32(since);
    }

    public static GroupDeclaration read(ByteReader in) throws MalformedException {
        return new GroupDeclaration(
                in.text("name"), in.int32("shards"), ImmutableGroupProperties.read(in), in.int32("since"));
    }
}

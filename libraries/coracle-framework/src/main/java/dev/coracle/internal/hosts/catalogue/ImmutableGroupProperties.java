package dev.coracle.internal.hosts.catalogue;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a group that are fixed when it is created.
 *
 * @param type the name of the group's type
 * @param kind the kind of application that the group runs; see {@link ApplicationKindCompatibility}
 * @param onDisk whether the group's state machine is disk-based
 */
public record ImmutableGroupProperties(String type, String kind, boolean onDisk) {
    public ImmutableGroupProperties {
        GroupNames.require("type", type);
    }

    /**
     * Compares this existing group's properties with those that the application declares. Returns null if they match.
     * Otherwise returns a description of the difference, to be placed after the group's name in an error message.
     */
    public @Nullable String conflict(ImmutableGroupProperties declared) {
        if (!type.equals(declared.type)) {
            return "has the type \"" + type + "\", and is declared with \"" + declared.type + "\"";
        }
        if (!ApplicationKindCompatibility.match(kind, declared.kind)) {
            return "is " + ApplicationKindCompatibility.describe(kind) + ", and is declared as "
                    + ApplicationKindCompatibility.describe(declared.kind);
        }
        return onDisk == declared.onDisk
                ? null
                : "has its state machine " + place() + ", and is declared with one " + declared.place();
    }

    /**
     * Returns instructions for migrating the group to the properties that the application declares, to be appended to a
     * {@link #conflict} message. Returns an empty string if no migration is possible.
     */
    String adviceFor(ImmutableGroupProperties declared) {
        return !onDisk && declared.onDisk && type.equals(declared.type)
                ? ". To move it to the disk, take a backup, start a new cluster that declares it on disk, and run"
                        + " `cluster restore-groups --replace` there: see docs/guide/disk-state.md"
                : "";
    }

    private String place() {
        return onDisk ? "on disk" : "on the heap";
    }

    void write(ByteWriter out) {
        out.text(type).text(kind).bool(onDisk);
    }

    static ImmutableGroupProperties read(ByteReader in) throws MalformedException {
        return new ImmutableGroupProperties(in.text("type"), in.text("kind"), in.bool("onDisk"));
    }
}

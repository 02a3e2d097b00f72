package dev.coracle.internal.catalogue;

import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import org.jspecify.annotations.Nullable;

/**
 * What a group runs. Fixed when the group is created.
 *
 * @param type the name of its type
 * @param kind see {@link Kinds}
 * @param onDisk whether its state machine is on disk
 */
public record GroupTraits(String type, String kind, boolean onDisk) {
    public GroupTraits {
        GroupNames.require("type", type);
    }

    /** Why a group with these traits cannot be run with others, as the end of a sentence; null if it can. */
    public @Nullable String conflict(GroupTraits declared) {
        if (!type.equals(declared.type)) {
            return "has the type \"" + type + "\", and is declared with \"" + declared.type + "\"";
        }
        if (!Kinds.match(kind, declared.kind)) {
            return "is " + Kinds.describe(kind) + ", and is declared as " + Kinds.describe(declared.kind);
        }
        return onDisk == declared.onDisk
                ? null
                : "has its state machine " + place() + ", and is declared with one " + declared.place();
    }

    /** A further sentence for a {@link #conflict}, if there is a way to the declared traits; otherwise empty. */
    String adviceFor(GroupTraits declared) {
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

    static GroupTraits read(ByteReader in) throws MalformedException {
        return new GroupTraits(in.text("type"), in.text("kind"), in.bool("onDisk"));
    }
}

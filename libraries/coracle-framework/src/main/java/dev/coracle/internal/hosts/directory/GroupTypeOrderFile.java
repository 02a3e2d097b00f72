package dev.coracle.internal.hosts.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.directory.DataDirectory;
import dev.coracle.internal.state.directory.SchemaFileIo;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The file {@code types}, which records the order in which a host's releases added their group types. Each line has the
 * names of the types that were new at one start, separated by spaces.
 */
final class GroupTypeOrderFile {
    private final SchemaFileIo file;
    private final List<String> lines = new ArrayList<>();
    private final Set<String> newTypes;

    /** The recorded types that were added after all types of the running release. */
    private final Set<String> laterTypes = new HashSet<>();

    GroupTypeOrderFile(Disk disk, DataDirectory directory, Set<String> types) throws StorageException {
        file = new SchemaFileIo(disk, directory.path(), "types");
        try {
            byte[] content = directory.holdsAnyLog() ? file.read() : null;
            if (content != null) {
                new String(content, UTF_8).lines().forEach(lines::add);
            }
        } catch (IOException e) {
            throw ClusterIdentityFile.ioFailure("read", file.path(), e);
        }
        newTypes = new TreeSet<>(types);
        for (int i = 0; i < lines.size(); i++) {
            List<String> names = List.of(lines.get(i).split(" ", -1));
            if (i > 0 && newTypes.isEmpty()) {
                laterTypes.addAll(names);
            }
            names.forEach(newTypes::remove);
        }
    }

    /** Returns whether the running release lacks a type because it precedes the release that added the type. */
    boolean isRolledBack(String type) {
        return laterTypes.contains(type);
    }

    void store() {
        if (!newTypes.isEmpty()) {
            lines.add(String.join(" ", newTypes));
            newTypes.clear();
            file.write((String.join("\n", lines) + "\n").getBytes(UTF_8));
        }
    }
}

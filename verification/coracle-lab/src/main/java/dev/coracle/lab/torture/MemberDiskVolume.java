package dev.coracle.lab.torture;

import dev.coracle.examples.WorkingDirectories;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.wal.shared.HostDirectoryLayout;
import dev.coracle.wal.shared.HostStorage;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The private file system of one member. */
final class MemberDiskVolume {
    /**
     * The size of a volume, in MiB. It leaves room for snapshots and log segments in addition to 128 MiB of free space,
     * because the log refuses proposals when less than that is free.
     */
    private static final int MEBIBYTES = 320;

    private static final int UNMOUNT_ATTEMPTS = 50;
    private static final int PAUSE_MILLIS = 100;
    private static final int SMALLEST = 4_096;

    /**
     * A Perl script that simulates a power cut, by shutting down file systems with the ioctl FS_IOC_SHUTDOWN. The
     * request number 0x8004587d is {@code _IOR('X', 125, __u32)} on common CPU architectures. The argument 2 means that
     * the journal is not flushed.
     */
    private static final String SHUT_DOWN =
            "for (@ARGV) { my $how = pack('L', 2); open(my $f, '<', $_) or die \"$_: $!\";"
                    + " ioctl($f, 0x8004587d, $how) or die \"FS_IOC_SHUTDOWN: $!\\n\"; }";

    /** The ways to implement a volume. */
    enum Kind {
        /** An ext4 image file mounted through a loop device. Supports full-disk and power-cut faults. */
        EXT4,
        /** A tmpfs with a size limit. Supports full-disk faults. */
        TMPFS,
        /** An ordinary directory. Supports neither full-disk nor power-cut faults. */
        FOLDER
    }

    private final Kind kind;
    private final Path image;
    private final Path root;
    /** The mount options for an ext4 volume. */
    private final String options;

    private final List<Path> ballast = new ArrayList<>();
    private boolean mounted;

    /**
     * Describes a volume without creating it.
     *
     * @param folder the directory that holds the volume's image file and mount point
     * @param lying whether the member's sync calls will be skipped; if so, the volume is mounted with options that also
     *     delay background writes to disk
     */
    MemberDiskVolume(Kind kind, Path folder, String name, boolean lying) {
        this.kind = kind;
        this.image = folder.resolve(name + ".img");
        this.root = folder.resolve(name);
        this.options = lying ? "loop,commit=300,noauto_da_alloc" : "loop";
    }

    /** Returns the volume's mount point. */
    Path root() {
        return root;
    }

    Path data() {
        return root.resolve("data");
    }

    /** Deletes the data directory and syncs the deletion, so that a power cut cannot bring the directory back. */
    void wipe() throws IOException, ShellException, InterruptedException {
        WorkingDirectories.delete(data());
        sync();
    }

    /**
     * Corrupts one of the host's Raft groups, by overwriting the middle of each of that group's files. {@code choice}
     * selects the group, which is never the root group.
     */
    void damageGroup(int choice) throws IOException {
        HostDirectoryLayout layout = new HostDirectoryLayout(data());
        List<Path> files;
        try (Stream<Path> all = Files.walk(data())) {
            files = all.filter(file -> file.startsWith(layout.groups()) && Files.isRegularFile(file))
                    .filter(file -> !file.startsWith(layout.group(HostStorage.ROOT)))
                    .sorted()
                    .toList();
        }
        if (files.isEmpty()) {
            return;
        }
        Path key = layout.groups().relativize(files.get(choice % files.size())).getName(0);
        for (Path file : files) {
            if (file.startsWith(layout.groups().resolve(key))) {
                try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                    open.seek(open.length() / 2);
                    open.writeBytes("damaged");
                }
            }
        }
    }

    /** Creates and mounts an empty volume. */
    void create() throws IOException, ShellException, InterruptedException {
        Files.createDirectory(root);
        if (kind == Kind.EXT4) {
            try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
                file.setLength((long) MEBIBYTES << 20);
            }
            // Reserve no blocks for root, because the members may run as root.
            ExternalCommandRunner.run("mkfs.ext4", "-q", "-F", "-m", "0", image.toString());
        }
        mount();
    }

    /** Mounts the volume, for example after {@link #unmount}. */
    void mount() throws ShellException, InterruptedException {
        switch (kind) {
            case EXT4 ->
                ExternalCommandRunner.run("mount", "-t", "ext4", "-o", options, image.toString(), root.toString());
            case TMPFS ->
                ExternalCommandRunner.run(
                        "mount", "-t", "tmpfs", "-o", "size=" + MEBIBYTES + "m", "tmpfs", root.toString());
            case FOLDER -> {
                return;
            }
        }
        mounted = true;
    }

    /** Cuts the power of several volumes simultaneously. Data that has not reached the disk yet is lost. */
    static void cutPower(List<MemberDiskVolume> volumes) throws ShellException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("perl", "-e", SHUT_DOWN));
        volumes.forEach(volume -> command.add(volume.root.toString()));
        ExternalCommandRunner.run(command);
    }

    /** Flushes all written data to the disk, even if the writers' own syncs were skipped. */
    void sync() throws ShellException, InterruptedException {
        ExternalCommandRunner.run("sync", "-f", root.toString());
    }

    /** Fills all remaining space on the volume. */
    void fill() throws IOException, ShellException, InterruptedException {
        long piece = root.toFile().getUsableSpace();
        while (piece >= SMALLEST) {
            Path file = root.resolve("ballast-" + ballast.size());
            ballast.add(file);
            try {
                // Take up the space with fallocate. It writes no data, so the volume's image file stays small.
                ExternalCommandRunner.run("fallocate", "-l", String.valueOf(piece), file.toString());
                piece = root.toFile().getUsableSpace();
            } catch (ShellException e) {
                if (!String.valueOf(e.getMessage()).contains("No space left")) {
                    throw e;
                }
                Files.deleteIfExists(file);
                piece /= 2;
            }
        }
    }

    /** Frees the space that {@link #fill} took, and syncs the deletion so that a power cut cannot undo it. */
    void free() throws IOException, ShellException, InterruptedException {
        for (Path file : ballast) {
            Files.deleteIfExists(file);
        }
        ballast.clear();
        sync();
    }

    /** Unmounts the volume, retrying while it is still in use. */
    void unmount() throws ShellException, InterruptedException {
        for (int attempt = 1; mounted; attempt++) {
            try {
                ExternalCommandRunner.run("umount", root.toString());
                mounted = false;
            } catch (ShellException e) {
                if (attempt == UNMOUNT_ATTEMPTS) {
                    throw e;
                }
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }
}

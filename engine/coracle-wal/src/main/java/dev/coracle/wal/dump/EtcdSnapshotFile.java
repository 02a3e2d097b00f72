package dev.coracle.wal.dump;

import dev.coracle.node.Disk;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.record.RunningChecksum;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * A snapshot file as etcd 3.4.23 reads it. Unlike etcd, this class only reports a damaged file, and does not rename it.
 *
 * @param index the last log index that the snapshot covers
 * @param term the term of that index
 * @param voters the IDs of the voters, in file order
 * @param learners the IDs of the learners, in file order
 * @param dataBytes the size of the snapshot's data
 */
record EtcdSnapshotFile(long index, long term, List<Long> voters, List<Long> learners, long dataBytes) {
    private static final String SUFFIX = ".snap";

    EntryId id() {
        return new EntryId(term, index);
    }

    /**
     * Returns the newest readable snapshot in a directory.
     *
     * @param damaged receives a message for each newer snapshot that cannot be read
     * @throws EtcdReaderException if there is no readable snapshot
     */
    static EtcdSnapshotFile newest(Disk disk, Path directory, Consumer<String> damaged) throws EtcdReaderException {
        List<String> names;
        try {
            names = new ArrayList<>(disk.list(directory));
        } catch (IOException e) {
            throw EtcdReaderException.error(GoStyleErrorFormatter.text("open", directory, e));
        }
        names.removeIf(name -> !name.endsWith(SUFFIX));
        names.sort(Collections.reverseOrder());
        for (String name : names) {
            Path path = directory.resolve(name);
            try (BufferedFileReader bytes = new BufferedFileReader(path, disk.open(path, Disk.Mode.READ))) {
                return new Parser(bytes).parse();
            } catch (EtcdReaderException e) {
                if (e.kind() == EtcdReaderException.Kind.PANIC) {
                    throw e;
                }
                damaged.accept("the snapshot " + path + " cannot be read: " + e.text());
            } catch (IOException e) {
                damaged.accept(
                        "the snapshot " + path + " cannot be read: " + GoStyleErrorFormatter.text("read", path, e));
            }
        }
        throw EtcdReaderException.error("snap: no available snapshot");
    }

    private static final class Parser {
        private final BufferedFileReader bytes;
        private final List<Long> voters = new ArrayList<>();
        private final List<Long> learners = new ArrayList<>();
        private long index;
        private long term;
        private long dataBytes;

        Parser(BufferedFileReader bytes) {
            this.bytes = bytes;
        }

        EtcdSnapshotFile parse() throws IOException, EtcdReaderException {
            int checksum = 0;
            long from = 0;
            long to = 0;
            EtcdProtobufParser in = new EtcdProtobufParser(bytes, "snapshot", 0, bytes.size());
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> checksum = (int) in.varint("Crc");
                    case 2 -> {
                        in.bytes("Data");
                        from = in.from();
                        to = in.to();
                    }
                    default -> in.skip();
                }
            }
            if (from == to || checksum == 0) {
                throw EtcdReaderException.error("snap: empty snapshot");
            }
            RunningChecksum actual = new RunningChecksum();
            bytes.checksum(from, to, actual);
            if (actual.value() != checksum) {
                throw EtcdReaderException.error("snap: crc mismatch");
            }
            onSnapshot(from, to);
            return new EtcdSnapshotFile(index, term, voters, learners, dataBytes);
        }

        private void onSnapshot(long from, long to) throws IOException, EtcdReaderException {
            EtcdProtobufParser in = new EtcdProtobufParser(bytes, "Snapshot", from, to);
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> {
                        in.bytes("Data");
                        dataBytes = in.to() - in.from();
                    }
                    case 2 -> {
                        in.bytes("Metadata");
                        onMetadata(in.from(), in.to());
                    }
                    default -> in.skip();
                }
            }
        }

        private void onMetadata(long from, long to) throws IOException, EtcdReaderException {
            EtcdProtobufParser in = new EtcdProtobufParser(bytes, "SnapshotMetadata", from, to);
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> {
                        in.bytes("ConfState");
                        onConfState(in.from(), in.to());
                    }
                    case 2 -> index = in.varint("Index");
                    case 3 -> term = in.varint("Term");
                    default -> in.skip();
                }
            }
        }

        /** Parses a {@code ConfState} message. If a snapshot has several, their member lists are concatenated. */
        private void onConfState(long from, long to) throws IOException, EtcdReaderException {
            EtcdProtobufParser in = new EtcdProtobufParser(bytes, "ConfState", from, to);
            while (in.next()) {
                switch (in.number()) {
                    case 1 -> in.varints("Voters", voters::add);
                    case 2 -> in.varints("Learners", learners::add);
                    case 3 -> in.varints("VotersOutgoing", id -> {});
                    case 4 -> in.varints("LearnersNext", id -> {});
                    case 5 -> in.varint("AutoLeave");
                    default -> in.skip();
                }
            }
        }
    }
}

package dev.coracle.internal.catalogue;

import dev.coracle.Codec;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.settings.Version;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A command of the {@link Catalogue}. Each may be applied any number of times. The first byte of its encoding is its tag. */
public sealed interface CatalogueCommand {
    Codec<CatalogueCommand> CODEC = new Coding();

    /** Each command that release a5da3a54 does not know needs the level of placement, which keeps it from such hosts. */
    final class Coding implements Codec.Plain<CatalogueCommand>, Codec.Leveled<CatalogueCommand> {
        private Coding() {}

        @Override
        public int levelOf(CatalogueCommand command) {
            return command instanceof Declare || command instanceof Forget ? 0 : Version.PLACEMENT.level();
        }

        @Override
        public byte[] encode(CatalogueCommand command) {
            ByteWriter out = new ByteWriter();
            command.write(out);
            return out.toByteArray();
        }

        @Override
        public CatalogueCommand decode(byte[] bytes) {
            try {
                ByteReader in = new ByteReader(bytes);
                int tag = in.int8("tag");
                CatalogueCommand command = switch (tag) {
                    case Declare.TAG -> Declare.read(in);
                    case Forget.TAG -> new Forget(in.ids("keys"));
                    case Place.TAG -> Place.read(in);
                    case Rearrange.TAG -> Rearrange.read(in);
                    case Settle.TAG -> Settle.read(in);
                    case Pause.TAG -> new Pause(in.bool("paused"));
                    case Create.TAG -> Create.read(in);
                    case Delete.TAG -> new Delete(in.text("name"), in.int64("id"), in.bool("created"));
                    case Dropped.TAG -> Dropped.read(in);
                    case Reserve.TAG -> new Reserve(in.int64("firstKey"), in.int32("count"));
                    case Found.TAG -> Found.read(in);
                    default -> throw new MalformedException("tag", tag + " is not known here, update this node");
                };
                in.end("command");
                return command;
            } catch (MalformedException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }
    }

    void write(ByteWriter out);

    /** The application's version that every host needs before the command is proposed; 0 for any. */
    default int applicationVersion() {
        return 0;
    }

    /**
     * Creates those of the declared groups that do not exist: all of them, or none.
     *
     * @param seed a random number, from which the groups' cluster ids are derived
     */
    record Declare(List<Declaration> declarations, long seed) implements CatalogueCommand {
        private static final int TAG = 1;

        public Declare {
            declarations = List.copyOf(declarations);
        }

        @Override
        public int applicationVersion() {
            return declarations.stream().mapToInt(Declaration::since).max().orElse(0);
        }

        @Override
        public void write(ByteWriter out) {
            writeFields(out.int8(TAG));
        }

        private void writeFields(ByteWriter out) {
            out.int64(seed).int32(declarations.size());
            declarations.forEach(declaration -> declaration.write(out));
        }

        private static Declare read(ByteReader in) throws MalformedException {
            long seed = in.int64("seed");
            List<Declaration> declarations = new ArrayList<>();
            for (int i = in.count("declarations", 1); i > 0; i--) {
                declarations.add(Declaration.read(in));
            }
            return new Declare(declarations, seed);
        }
    }

    /** Reports that groups on every voter have removed the replicas with these keys, and will never add them again. */
    record Forget(List<Long> keys) implements CatalogueCommand {
        private static final int TAG = 2;

        public Forget {
            keys = List.copyOf(keys);
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).ids(keys);
        }
    }

    /**
     * Like {@link Declare}, for groups that run on some of the hosts.
     *
     * @param layouts one for each declared group, by its name
     */
    record Place(Declare declare, Map<String, GroupLayout> layouts) implements CatalogueCommand {
        private static final int TAG = 3;

        public Place {
            layouts = Collections.unmodifiableMap(new TreeMap<>(layouts));
            for (Declaration declared : declare.declarations()) {
                if (!layouts.keySet().containsAll(declared.groupNames())) {
                    throw new IllegalArgumentException("layouts: \"" + declared.name() + "\" lacks one");
                }
            }
        }

        @Override
        public void write(ByteWriter out) {
            declare.writeFields(out.int8(TAG));
            GroupLayout.writeAll(layouts, out);
        }

        private static Place read(ByteReader in) throws MalformedException {
            return new Place(Declare.read(in), GroupLayout.readAll(in));
        }
    }

    /** Changes where groups run. Each step that still fits its group and the hosts takes effect. */
    record Rearrange(List<Step> steps) implements CatalogueCommand {
        private static final int TAG = 4;

        /** Applies only to the row for which it was planned. */
        public record Step(GroupRow expected, GroupLayout layout) {}

        public Rearrange {
            steps = List.copyOf(steps);
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int32(steps.size());
            for (Step step : steps) {
                step.expected.write(out);
                step.layout.write(out);
            }
        }

        private static Rearrange read(ByteReader in) throws MalformedException {
            List<Step> steps = new ArrayList<>();
            for (int i = in.count("steps", 1); i > 0; i--) {
                steps.add(new Step(GroupRow.read(in), GroupLayout.read(in)));
            }
            return new Rearrange(steps);
        }
    }

    /** Reports what the leaders of assigned groups have done. */
    record Settle(List<Report> reports) implements CatalogueCommand {
        private static final int TAG = 5;

        /** Says that a group has removed a replica for good, or else that the move to that replica is complete. */
        public record Report(String group, long key, boolean removed) {}

        public Settle {
            reports = List.copyOf(reports);
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int32(reports.size());
            reports.forEach(report -> out.text(report.group).int64(report.key).bool(report.removed));
        }

        private static Settle read(ByteReader in) throws MalformedException {
            List<Report> reports = new ArrayList<>();
            for (int i = in.count("reports", 1); i > 0; i--) {
                reports.add(new Report(in.text("group"), in.int64("key"), in.bool("removed")));
            }
            return new Settle(reports);
        }
    }

    /** Stops or resumes the planning of moves. */
    record Pause(boolean paused) implements CatalogueCommand {
        private static final int TAG = 6;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).bool(paused);
        }
    }

    /**
     * Creates groups at run time: all of them, or none.
     *
     * @param layouts by name. A group without one runs on every voter
     * @param firstKey the catalogue's next key when this was planned. So a late copy cannot bring a deleted group back
     */
    record Create(Declare declare, Map<String, GroupLayout> layouts, long firstKey) implements CatalogueCommand {
        private static final int TAG = 7;

        @Override
        public void write(ByteWriter out) {
            declare.writeFields(out.int8(TAG));
            GroupLayout.writeAll(layouts, out);
            out.int64(firstKey);
        }

        private static Create read(ByteReader in) throws MalformedException {
            return new Create(Declare.read(in), GroupLayout.readAll(in), in.int64("firstKey"));
        }
    }

    /** Deletes a group or a set of shards, if its {@linkplain CatalogueState#first first row} still has this id and this flag. */
    record Delete(String name, long id, boolean created) implements CatalogueCommand {
        private static final int TAG = 8;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).text(name).int64(id).bool(created);
        }
    }

    /** Reports that replicas of deleted groups have stopped for good. */
    record Dropped(List<Stop> reports) implements CatalogueCommand {
        private static final int TAG = 9;

        /**
         * Concerns one replica.
         *
         * @param voters see {@link Deletion#staying}; 0 if the replica has not run, or its host was removed
         */
        public record Stop(String group, long id, long host, int voters) {}

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG)
                    .list(
                            reports,
                            (report, each) -> each.text(report.group)
                                    .int64(report.id)
                                    .int64(report.host)
                                    .int32(report.voters));
        }

        private static Dropped read(ByteReader in) throws MalformedException {
            return new Dropped(in.list(
                    "reports",
                    each -> new Stop(each.text("group"), each.int64("id"), each.int64("host"), each.int32("voters"))));
        }
    }

    /** Takes keys for the logs that a restore is about to write, if {@code firstKey} is still the next one. */
    record Reserve(long firstKey, int count) implements CatalogueCommand {
        private static final int TAG = 10;

        public Reserve {
            if (count < 1 || count > CatalogueState.MAX_GROUPS) {
                throw new IllegalArgumentException("count: " + count + " must be 1 to " + CatalogueState.MAX_GROUPS);
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int64(firstKey).int32(count);
        }
    }

    /**
     * Restores or recovers groups: all of them, or none.
     *
     * @param declarations those of the names that are new
     * @param applicationVersion what the groups' logs require
     */
    record Found(List<Declaration> declarations, List<Founding> foundings, int applicationVersion)
            implements CatalogueCommand {
        private static final int TAG = 11;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG)
                    .list(declarations, Declaration::write)
                    .list(foundings, Founding::write)
                    .int32(applicationVersion);
        }

        private static Found read(ByteReader in) throws MalformedException {
            return new Found(
                    in.list("declarations", Declaration::read),
                    in.list("foundings", Founding::read),
                    in.int32("applicationVersion"));
        }
    }
}

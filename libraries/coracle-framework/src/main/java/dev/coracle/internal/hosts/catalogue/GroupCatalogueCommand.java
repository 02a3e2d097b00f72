package dev.coracle.internal.hosts.catalogue;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.extension.LeveledCodec;
import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A command of the {@link GroupCatalogue}. Every command is idempotent. The first byte of a command's encoding identifies
 * its type.
 */
public sealed interface GroupCatalogueCommand {
    Codec<GroupCatalogueCommand> CODEC = new Coding();

    /**
     * The codec for the commands that change the cluster's list of groups. Every command except {@link Declare} and
     * {@link Forget} requires the format version that introduced replica placement, so that it is never sent to older
     * hosts that cannot decode it. {@link CancelDeletes}, and a {@link Delete} in doubt or with an epoch, require level 11.
     */
    final class Coding implements Codec.Plain<GroupCatalogueCommand>, LeveledCodec<GroupCatalogueCommand> {
        private Coding() {}

        @Override
        public int levelOf(GroupCatalogueCommand command) {
            if (command instanceof CancelDeletes || (command instanceof Delete delete && delete.tag() != Delete.TAG)) {
                return CompatibilityVersion.LEVEL_11.level();
            }
            return command instanceof Declare || command instanceof Forget ? 0 : CompatibilityVersion.PLACEMENT.level();
        }

        @Override
        public byte[] encode(GroupCatalogueCommand command) {
            ByteWriter out = new ByteWriter();
            command.write(out);
            return out.toByteArray();
        }

        @Override
        public GroupCatalogueCommand decode(byte[] bytes) {
            try {
                ByteReader in = new ByteReader(bytes);
                int tag = in.int8("tag");
                GroupCatalogueCommand command = switch (tag) {
                    case Declare.TAG -> Declare.read(in);
                    case Forget.TAG -> new Forget(in.ids("keys"));
                    case Place.TAG -> Place.read(in);
                    case Rearrange.TAG -> Rearrange.read(in);
                    case Settle.TAG -> Settle.read(in);
                    case Pause.TAG -> new Pause(in.bool("paused"));
                    case Create.TAG -> Create.read(in);
                    case Delete.TAG, Delete.IN_DOUBT_TAG, Delete.EPOCH_TAG -> Delete.read(tag, in);
                    case CancelDeletes.TAG -> new CancelDeletes(in.int64("epoch"));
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

    /** Returns the application version that every host must have before the command is proposed, or 0 for any. */
    default int applicationVersion() {
        return 0;
    }

    /**
     * Atomically creates the declared groups that do not exist yet.
     *
     * @param seed a random number from which the groups' cluster IDs are derived
     */
    record Declare(List<GroupDeclaration> declarations, long seed) implements GroupCatalogueCommand {
        private static final int TAG = 1;

        public Declare {
            declarations = List.copyOf(declarations);
        }

        @Override
        public int applicationVersion() {
            return declarations.stream().mapToInt(GroupDeclaration::since).max().orElse(0);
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
            List<GroupDeclaration> declarations = new ArrayList<>();
            for (int i = in.count("declarations", 1); i > 0; i--) {
                declarations.add(GroupDeclaration.read(in));
            }
            return new Declare(declarations, seed);
        }
    }

    /**
     * Reports that replicas have been permanently removed from their groups. The replicas are identified by the keys
     * under which their hosts store their logs. This command is used only for groups that have a replica on every
     * voting host.
     */
    record Forget(List<Long> keys) implements GroupCatalogueCommand {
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
     * Creates the declared groups like {@link Declare}, but places each group on a subset of the hosts.
     *
     * @param layouts the hosts on which each group is to run, by group name
     */
    record Place(Declare declare, Map<String, DesiredGroupHosts> layouts) implements GroupCatalogueCommand {
        private static final int TAG = 3;

        public Place {
            layouts = Collections.unmodifiableMap(new TreeMap<>(layouts));
            for (GroupDeclaration declared : declare.declarations()) {
                if (!layouts.keySet().containsAll(declared.groupNames())) {
                    throw new IllegalArgumentException("layouts: \"" + declared.name() + "\" lacks one");
                }
            }
        }

        @Override
        public void write(ByteWriter out) {
            declare.writeFields(out.int8(TAG));
            DesiredGroupHosts.writeAll(layouts, out);
        }

        private static Place read(ByteReader in) throws MalformedException {
            return new Place(Declare.read(in), DesiredGroupHosts.readAll(in));
        }
    }

    /**
     * Changes the hosts on which groups run. Each step changes one group, and is ignored if that group or the hosts
     * have changed since the step was planned.
     */
    record Rearrange(List<Step> steps) implements GroupCatalogueCommand {
        private static final int TAG = 4;

        /**
         * A new set of hosts for one group. The step applies only if the group's metadata still equals
         * {@code expected}.
         */
        public record Step(GroupMetadata expected, DesiredGroupHosts layout) {}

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
                steps.add(new Step(GroupMetadata.read(in), DesiredGroupHosts.read(in)));
            }
            return new Rearrange(steps);
        }
    }

    /**
     * Records in the cluster's metadata that groups have completed membership changes. Used only for groups that run on
     * a subset of the hosts.
     */
    record Settle(List<Report> reports) implements GroupCatalogueCommand {
        private static final int TAG = 5;

        /**
         * Reports a completed membership change of one group. If {@code removed} is true, the replica identified by
         * {@code key} has been permanently removed. If it is false, that replica was the target of a move between
         * hosts, and the move has finished.
         */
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

    /** Pauses or resumes the planning of replica moves. */
    record Pause(boolean paused) implements GroupCatalogueCommand {
        private static final int TAG = 6;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).bool(paused);
        }
    }

    /**
     * Atomically creates groups that are requested at run time rather than declared on a host's builder.
     *
     * @param layouts the hosts of each group, by group name; a group that is not listed gets a replica on every voting
     *     host
     * @param firstKey the replica key (the ID of a replica in a host's shared log) that was the first unused key when
     *     this command was built. The command is ignored if that key is no longer free, so that a delayed duplicate
     *     cannot recreate a deleted group
     */
    record Create(Declare declare, Map<String, DesiredGroupHosts> layouts, long firstKey)
            implements GroupCatalogueCommand {
        private static final int TAG = 7;

        @Override
        public void write(ByteWriter out) {
            declare.writeFields(out.int8(TAG));
            DesiredGroupHosts.writeAll(layouts, out);
            out.int64(firstKey);
        }

        private static Create read(ByteReader in) throws MalformedException {
            return new Create(Declare.read(in), DesiredGroupHosts.readAll(in), in.int64("firstKey"));
        }
    }

    /**
     * Deletes a group or a shard set. The command takes effect only if {@code id} and {@code created} still match the
     * {@linkplain GroupCatalogueState#first catalogue record of the group, or of the set's first shard}.
     * {@code created} is true for a group that was created at run time rather than declared.
     *
     * @param inDoubt whether the group may have applied messages that are still pending at their senders
     * @param epoch the catalogue's {@linkplain DeletedGroupRecords#epoch epoch} before the group was closed, or 0 if in
     *     doubt
     * @param clusterIdSum the sum of the closed groups' cluster IDs, or 0 if in doubt or below level 11
     */
    record Delete(String name, long id, boolean created, boolean inDoubt, long epoch, long clusterIdSum)
            implements GroupCatalogueCommand {
        private static final int TAG = 8;
        private static final int IN_DOUBT_TAG = 12;
        private static final int EPOCH_TAG = 13;

        /** Returns whether the command must have no effect, because the group may have accepted messages again. */
        public boolean isCancelledIn(GroupCatalogueState state) {
            return !inDoubt
                    && (epoch != state.deletions().epoch()
                            || (clusterIdSum != 0 && clusterIdSum != clusterIdSum(state, name)));
        }

        /** Returns the sum of the cluster IDs of a group or a set of shards, which a restore or recovery changes. */
        public static long clusterIdSum(GroupCatalogueState state, String name) {
            return state.all(name).stream().mapToLong(GroupMetadata::clusterId).sum();
        }

        private int tag() {
            return inDoubt ? IN_DOUBT_TAG : epoch == 0 && clusterIdSum == 0 ? TAG : EPOCH_TAG;
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(tag()).text(name).int64(id).bool(created);
            if (tag() == EPOCH_TAG) {
                out.int64(epoch).int64(clusterIdSum);
            }
        }

        private static Delete read(int tag, ByteReader in) throws MalformedException {
            return new Delete(
                    in.text("name"),
                    in.int64("id"),
                    in.bool("created"),
                    tag == IN_DOUBT_TAG,
                    tag == EPOCH_TAG ? in.int64("epoch") : 0,
                    tag == EPOCH_TAG ? in.int64("cluster IDs") : 0);
        }
    }

    /** Raises the catalogue's epoch, which cancels every {@link Delete} that is still in flight and not in doubt. */
    record CancelDeletes(long epoch) implements GroupCatalogueCommand {
        private static final int TAG = 14;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int64(epoch);
        }
    }

    /** Reports that replicas of deleted groups have stopped permanently. */
    record Dropped(List<Stop> reports) implements GroupCatalogueCommand {
        private static final int TAG = 9;

        /**
         * Reports that one host's replica of a deleted group has stopped.
         *
         * @param voters the number of voters in the replica's last configuration, not counting those that were being
         *     removed. It is 0 if the replica never ran, or if its host was removed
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

    /**
     * Reserves {@code count} replica keys for the replicas that a restore is about to create. A replica key identifies
     * a replica in its host's shared log. The command takes effect only if {@code firstKey} is still the next unused
     * key.
     */
    record Reserve(long firstKey, int count) implements GroupCatalogueCommand {
        private static final int TAG = 10;

        public Reserve {
            if (count < 1 || count > GroupCatalogueState.MAX_GROUPS) {
                throw new IllegalArgumentException(
                        "count: " + count + " must be 1 to " + GroupCatalogueState.MAX_GROUPS);
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG).int64(firstKey).int32(count);
        }
    }

    /**
     * Atomically starts groups from restored logs or from surviving replicas. This is the last step of a restore or
     * recovery.
     *
     * @param declarations the declarations of those restored groups that the cluster's catalogue of groups does not
     *     list yet
     * @param applicationVersion the minimum application version that is needed to apply the groups' logs
     */
    record Found(List<GroupDeclaration> declarations, List<GroupRestorePlan> foundings, int applicationVersion)
            implements GroupCatalogueCommand {
        private static final int TAG = 11;

        @Override
        public void write(ByteWriter out) {
            out.int8(TAG)
                    .list(declarations, GroupDeclaration::write)
                    .list(foundings, GroupRestorePlan::write)
                    .int32(applicationVersion);
        }

        private static Found read(ByteReader in) throws MalformedException {
            return new Found(
                    in.list("declarations", GroupDeclaration::read),
                    in.list("foundings", GroupRestorePlan::read),
                    in.int32("applicationVersion"));
        }
    }
}

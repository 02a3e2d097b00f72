package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.SortedMap;

/** The leader's small tasks about members. The others are {@link Join}, {@link RoleChange} and {@link ChangeMembers}. */
final class MemberTasks {
    /** The types of changes by their number in a request. */
    static final List<ConfChangeType> TYPES = List.of(
            ConfChangeType.ADD_NODE,
            ConfChangeType.REMOVE_NODE,
            ConfChangeType.UPDATE_NODE,
            ConfChangeType.ADD_LEARNER_NODE);

    private MemberTasks() {}

    static ConfChangeType readType(ByteReader in) throws MalformedException {
        int type = in.int8("type");
        ByteReader.require(type < TYPES.size(), "type", type + " is not known here");
        return TYPES.get(type);
    }

    /** Gives an id away. */
    record Reserve(String clusterName, String address, long incarnation) implements LeaderTask<Ticket> {
        @Override
        public int kind() {
            return CallKind.JOIN_TICKET;
        }

        @Override
        public boolean isRepeatable() {
            return true; // An id that nobody takes is no loss.
        }

        @Override
        public void write(ByteWriter out) {
            out.text(clusterName).text(address).int64(incarnation);
        }

        static Reserve read(ByteReader in) throws MalformedException {
            Reserve read = new Reserve(in.text("clusterName"), in.text("address"), in.int64("incarnation"));
            in.end("ticket request");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Ticket> reply) {
            ClusterFile file = local.file();
            if (!file.clusterName().equals(clusterName)) {
                reply.failed(LeaderTask.refused("the name \"" + clusterName + "\" is not that of this cluster, \""
                        + file.clusterName() + "\""));
                return;
            }
            local.replica()
                    .rules()
                    .ticketId(
                            local,
                            address,
                            incarnation,
                            deadlineNanos,
                            LeaderTask.onDone(reply, id -> ticket(id, local, reply)));
        }

        private static void ticket(long id, LocalNode local, Reply<Ticket> reply) {
            SortedMap<Long, String> peers = ClusterFile.byId();
            local.replica()
                    .membership()
                    .table()
                    .members()
                    .forEach((member, known) -> peers.put(member, known.address()));
            reply.done(new Ticket(local.file().clusterId(), id, local.node().id(), peers));
        }

        @Override
        public void performAt(RaftifyLeader leader, long deadlineNanos, Reply<Ticket> reply) {
            leader.reserve(address, deadlineNanos, reply);
        }

        @Override
        public void writeResult(Ticket result, ByteWriter out) {
            result.write(out);
        }

        @Override
        public Ticket readResult(ByteReader in) throws MalformedException {
            return Ticket.read(in);
        }
    }

    /** Notes where a member listens, and its incarnation if that is not known yet. */
    record Announce(long id, String address, long incarnation) implements Tasks.Silent {
        Announce {
            HostAndPort.require("address", address, 1);
        }

        @Override
        public int kind() {
            return CallKind.ANNOUNCE;
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(id).text(address).int64(incarnation);
        }

        static Announce read(ByteReader in) throws MalformedException {
            Announce read = new Announce(in.int64("id"), in.text("address"), in.int64("incarnation"));
            in.end("announcement");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Done> reply) {
            if (local.refusesIncarnations(reply)) {
                return;
            }
            local.withMembership(deadlineNanos, reply, members -> {
                MemberTable.Known known = members.table().member(id);
                if (known == null) {
                    reply.failed(LeaderTask.refused(noMember(id)));
                } else if (local.contacts().answersElsewhere(id, address)) {
                    // A copy of its directory runs, too; or its old connection has not ended yet, and it asks again.
                    reply.failed(LeaderTask.refused(Member.nameOf(id) + " still answers at "
                            + local.contacts().addressOf(id)));
                } else {
                    note(known, local, deadlineNanos, reply);
                }
            });
        }

        /** What a leader says of a node that is no member, or is none any more; released versions say the same. */
        static String noMember(long id) {
            return Member.nameOf(id) + " is no member";
        }

        void note(MemberTable.Known known, LocalNode local, long deadlineNanos, Reply<Done> reply) {
            String refusal = Identity.refusal(id, known.incarnation(), incarnation);
            if (refusal != null) {
                reply.failed(LeaderTask.refused(refusal));
            } else if (known.equals(new MemberTable.Known(address, incarnation))) {
                reply.done(Done.DONE);
            } else {
                byte[] command = new Envelope.RecordMember(id, address, incarnation).encode();
                local.node()
                        .propose(command, deadlineNanos, LeaderTask.onDone(reply, nothing -> reply.done(Done.DONE)));
            }
        }
    }

    /** Removes a member. A leader that is to be removed hands leadership over, and leaves the rest to its successor. */
    record Remove(long id) implements Tasks.Silent {
        @Override
        public int kind() {
            return CallKind.REMOVE;
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(id);
        }

        static Remove read(ByteReader in) throws MalformedException {
            Remove read = new Remove(in.int64("id"));
            in.end("removal");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Done> reply) {
            local.withMembership(deadlineNanos, reply, members -> {
                ConfState configuration = members.configuration();
                boolean last = configuration.voters().stream().allMatch(voter -> voter == id);
                if (!configuration.contains(id)) {
                    reply.done(Done.DONE);
                } else if (last) {
                    reply.failed(LeaderTask.refused(Member.nameOf(id)
                            + " is the last voter, without which there is no cluster;" + " close it instead"));
                } else {
                    new RoleChange(List.of(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, id)), null)
                            .perform(members, local, deadlineNanos, reply);
                }
            });
        }

        @Override
        public void performAt(RaftifyLeader leader, long deadlineNanos, Reply<Done> reply) {
            leader.remove(id, deadlineNanos, reply);
        }
    }

    /** Ends a joint configuration. It needs no check: its entry commits only if a majority of the new voters stores it. */
    record LeaveJoint() implements Tasks.Silent {
        @Override
        public int kind() {
            return CallKind.LEAVE_JOINT;
        }

        @Override
        public boolean isRepeatable() {
            return false;
        }

        @Override
        public void write(ByteWriter out) {}

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Done> reply) {
            local.withMembership(deadlineNanos, reply, members -> {
                if (members.configuration().isJoint()) {
                    local.node()
                            .changeConfiguration(
                                    ConfChangeV2.LEAVE_JOINT,
                                    deadlineNanos,
                                    LeaderTask.onDone(reply, configuration -> reply.done(Done.DONE)));
                } else {
                    reply.failed(LeaderTask.refused("the configuration is not joint"));
                }
            });
        }

        @Override
        public void performAt(RaftifyLeader leader, long deadlineNanos, Reply<Done> reply) {
            leader.leaveJoint(deadlineNanos, reply);
        }
    }
}

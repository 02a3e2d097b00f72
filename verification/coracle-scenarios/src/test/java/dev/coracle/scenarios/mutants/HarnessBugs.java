package dev.coracle.scenarios.mutants;

import dev.coracle.testsupport.mutants.Mutant;
import java.util.List;

/** The bugs that are planted below the simulated clusters, from the vote to the last rename of a snapshot. */
final class HarnessBugs {
    private static final String DURABLE = "durable before said";
    private static final String KEPT = "nothing forgotten";
    private static final String ONCE = "done once, told truly";
    private static final String READS = "reads see what was acknowledged";
    private static final String SAME = "all apply the same";
    private static final String WHO = "ids and directories";
    private static final String COME_AND_GO = "members come and go";
    private static final String COPIED = "directories that were copied";
    private static final String SERVES = "a healthy majority serves";
    private static final String HARM = "harm stays on one member";
    private static final String ENDS = "everything ends";
    private static final String VERSIONS = "mixed versions";

    /** Each is found; the report of {@link HarnessBugsTest} says after how many seeds. */
    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "writes are answered before they are synced",
                    DURABLE,
                    "node/internal/storage/StorageWriter.java",
                    "if (mustSync) {\n            sync();",
                    "if (mustSync && unsyncedBytes > 4_096) {\n            sync();"),
            new Mutant(
                    "an append is acknowledged before it is stable",
                    DURABLE,
                    "raft/Outbox.java",
                    "case APPEND_REPLY, VOTE_REPLY, PRE_VOTE_REPLY -> afterAppend.add(message);",
                    "case VOTE_REPLY, PRE_VOTE_REPLY -> afterAppend.add(message);"
                            + " case APPEND_REPLY -> (message.to() == self ? afterAppend : immediate).add(message);"),
            new Mutant(
                    "a vote leaves before it is durable",
                    DURABLE,
                    "raft/Outbox.java",
                    "case APPEND_REPLY, VOTE_REPLY, PRE_VOTE_REPLY -> afterAppend.add(message);",
                    "case APPEND_REPLY, PRE_VOTE_REPLY -> afterAppend.add(message);"
                            + " case VOTE_REPLY -> (message.to() == self ? afterAppend : immediate).add(message);"),
            new Mutant(
                    "a leader counts its own append before it is stable",
                    DURABLE,
                    "raft/Leader.java",
                    "server.send(Message.AppendReply.accepted(server.id, server.id, server.term(), last));",
                    "server.step(Message.AppendReply.accepted(server.id, server.id, server.term(), last));"),
            new Mutant(
                    "a sync that failed is tried again",
                    DURABLE,
                    "wal/WalLogStore.java",
                    "file.sync();\n        long nanos",
                    "try {\n            file.sync();\n        } catch (IOException e) {\n            file.sync();\n"
                            + "        }\n        long nanos"),
            new Mutant(
                    "the directory is not synced when a segment gets its name",
                    DURABLE,
                    "wal/WalLogStore.java",
                    "disk.syncDirectory(directory);\n        segments.addLast(",
                    "segments.addLast("),
            new Mutant(
                    "what a process left in the cache counts as durable",
                    DURABLE,
                    "wal/WalOpener.java",
                    "rewrite(last.file(), own != null && own.segment().equals(last.name()) ? own.offset() : 0, records.end());",
                    ""),
            new Mutant(
                    "a hard state with another vote is not worth a sync",
                    DURABLE,
                    "wal/WalLogStore.java",
                    "|| hardState.vote() != state.vote()\n",
                    "\n"),
            new Mutant(
                    "the vote is forgotten on restart",
                    KEPT,
                    "raft/Server.java",
                    "vote = state.vote();",
                    "vote = RawNode.NONE;"),
            new Mutant(
                    "the hard state is dropped when a segment is cut",
                    KEPT,
                    "wal/WalLogStore.java",
                    "if (!state.isEmpty()) {",
                    "if (state.term() < 0) {"),
            new Mutant(
                    "one segment too many is released",
                    KEPT,
                    "wal/WalLogStore.java",
                    "int count = Math.min(keepFrom, segments.size() - 2);",
                    "int count = Math.min(keepFrom + 1, segments.size() - 1);"),
            new Mutant(
                    "a torn tail is not cut",
                    KEPT,
                    "wal/WalOpener.java",
                    "if (tail != null) {\n            cutTail",
                    "if (tail != null && tail.bytes() < 0) {\n            cutTail"),
            new Mutant(
                    "damage below the last known sync is cut as a torn tail",
                    KEPT,
                    "wal/internal/MultiSegmentReader.java",
                    "if (mark == null || markFound != MarkFound.NOT_YET || markedSegment < 0) {",
                    "if (mark != null || markFound != MarkFound.NOT_YET || markedSegment < 0) {"),
            new Mutant(
                    "checksums of the log are not compared",
                    KEPT,
                    "wal/internal/SegmentReader.java",
                    "if (running.value() != checksum) {",
                    "if (running.value() != checksum && dataLength < 0) {"),
            new Mutant(
                    "a snapshot is not synced before it gets its name",
                    KEPT,
                    "wal/FileSnapshotStore.java",
                    "target.sync();\n            target.close();",
                    "target.close();"),
            new Mutant(
                    "the directory is not synced when a snapshot gets its name",
                    KEPT,
                    "wal/FileSnapshotStore.java",
                    "try {\n            disk.syncDirectory(directory);",
                    "try {\n            disk.exists(directory);"),
            new Mutant(
                    "the newest snapshots are purged",
                    KEPT,
                    "wal/FileSnapshotStore.java",
                    "ids.subList(keep, ids.size())",
                    "ids.subList(0, ids.size() - keep)"),
            new Mutant(
                    "the log is released before the snapshot's record is written",
                    KEPT,
                    "node/internal/snapshot/SnapshotCoordinator.java",
                    "writes.add(snapshot);",
                    "onRecorded(snapshot);"),
            new Mutant(
                    "the log knows a snapshot of what it does not know to be committed",
                    KEPT,
                    "node/internal/storage/OutstandingWrites.java",
                    "new LogWriteTask.Record(snapshot, next)",
                    "new LogWriteTask.Record(snapshot, HardState.EMPTY)"),
            new Mutant(
                    "the file that says who the node is is not synced",
                    KEPT,
                    "internal/state/directory/ClusterIdentityFile.java",
                    "                file.sync();\n",
                    ""),
            new Mutant(
                    "an entry that timed out in the log was certainly not done",
                    ONCE,
                    "node/internal/request/InFlightRequestTracker.java",
                    "expiredCount++;\n        boolean inLog = request instanceof NodeRequest.Replicated<?> replicated && replicated.index() > 0;",
                    "expiredCount++;\n        boolean inLog = false;"),
            new Mutant(
                    "an entry in the log of a node that stops was certainly not done",
                    ONCE,
                    "node/internal/request/InFlightRequestTracker.java",
                    "wheel.forEach(request -> {\n            boolean inLog = request instanceof NodeRequest.Replicated<?> replicated && replicated.index() > 0;",
                    "wheel.forEach(request -> {\n            boolean inLog = false;"),
            new Mutant(
                    "a request is completed by another leader's entry",
                    ONCE,
                    "node/internal/propose/PendingProposals.java",
                    "if (request.term() == term) {",
                    "if (request.term() <= term) {"),
            new Mutant(
                    "a command is tried again whose fate is unknown",
                    ONCE,
                    "internal/requests/retry/RetryingRequest.java",
                    "case UNKNOWN, TIMED_OUT -> task.isIdempotent() && !route.hasStopped();",
                    "case UNKNOWN, TIMED_OUT -> !route.hasStopped();"),
            new Mutant(
                    "a leader answers reads without confirming that it leads",
                    READS,
                    "node/internal/read/LinearizableReads.java",
                    "(read.leased && lease.isEnabled() ? turnLeaseReads : turnReads).add(read);",
                    "if (nodeState.leader() == id) {\n"
                            + "            applier.add(new StateMachineTask.Reads(List.of(read)));\n"
                            + "        } else {\n"
                            + "            turnReads.add(read);\n"
                            + "        }"),
            new Mutant(
                    "a read does not wait until its index is applied",
                    READS,
                    "node/internal/read/LinearizableReads.java",
                    "boolean reached = confirmed.index() <= applier.lastIndex();",
                    "boolean reached = true;"),
            new Mutant(
                    "a snapshot is taken under the index before",
                    SAME,
                    "node/internal/apply/StateMachineApplier.java",
                    "new SnapshotMetadata(appliedIndex, appliedTerm, configuration);",
                    "new SnapshotMetadata(Math.max(1, appliedIndex - 1), appliedTerm, configuration);"),
            new Mutant(
                    "a snapshot is restored under the index before",
                    SAME,
                    "node/internal/apply/StateMachineApplier.java",
                    "appliedIndex = metadata.index();",
                    "appliedIndex = metadata.index() - 1;"),
            new Mutant(
                    "a restored snapshot's configuration is forgotten",
                    SAME,
                    "node/internal/apply/StateMachineApplier.java",
                    "        configuration = metadata.confState();\n",
                    ""),
            new Mutant(
                    "a snapshot's members are those of the time at which it is written",
                    SAME,
                    "internal/state/machine/ReplicatedState.java",
                    "format.writeHead(head, out);",
                    "format.writeHead(new SnapshotHeader(membership.table(), head.sessions(), head.hash(), head.checkpoint()), out);"),
            new Mutant(
                    "a snapshot's members are not restored",
                    SAME,
                    "internal/state/machine/ReplicatedState.java",
                    "changed(metadata.index(), head.table(), metadata.confState());",
                    "changed(metadata.index(), membership.table(), metadata.confState());"),
            new Mutant(
                    "the sums of a snapshot are not compared",
                    SAME,
                    "wal/internal/SnapshotFileReader.java",
                    "if (stated != actual || stated == 0) {",
                    "if (stated == 0) {"),
            new Mutant(
                    "a snapshot forgets the sessions",
                    ONCE,
                    "internal/state/machine/ReplicatedState.java",
                    "sessions.restore(head.sessions());",
                    "sessions.restore(ClientSessionTable.none());"),
            new Mutant(
                    "a session forgets that its command was skipped",
                    ONCE,
                    "internal/state/machine/ReplicatedState.java",
                    "sessions.refused(command, index);",
                    ""),
            new Mutant(
                    "a command of a session is applied each time that it comes",
                    ONCE,
                    "internal/state/machine/ClientSessionTable.java",
                    "if (answer != null && answer.sequence == sequence) {",
                    "if (answer != null && answer.size < -1) {"),
            new Mutant(
                    "a node with an emptied directory asks nobody whether its id is new",
                    WHO,
                    "internal/management/identity/InitialMemberIdCheck.java",
                    "needed = others.isEmpty() ? 0 : others.size() / 2 + 1;",
                    "needed = 0;"),
            new Mutant(
                    "a node answers for a directory that it does not know",
                    WHO,
                    "internal/management/identity/MemberConnectionAdmission.java",
                    "RemoteMemberIdentity.refusal(other.id(), knownIncarnation(table, other.id()), other.incarnation());",
                    "null;"),
            new Mutant(
                    "requests outlive their deadlines",
                    ENDS,
                    "node/internal/request/InFlightRequestTracker.java",
                    "        wheel.expire(nowNanos, expire);\n",
                    ""),
            new Mutant(
                    "an entry that a snapshot has swallowed is lost",
                    ONCE,
                    "node/internal/request/InFlightRequestTracker.java",
                    "Failure.Kind.UNKNOWN,\n                        nodeState.leader(),\n                        \"a snapshot replaced",
                    "Failure.Kind.LOST,\n                        nodeState.leader(),\n                        \"a snapshot replaced"),
            new Mutant(
                    "a request whose connection broke was not sent",
                    ONCE,
                    "internal/requests/rpc/RpcClientUtils.java",
                    "if (!call.mayHaveArrived()) {",
                    "if (call.kind() == CallException.Kind.UNREACHABLE) {"),
            new Mutant(
                    "the unanswered commands of a bundle that was cut were not sent",
                    ONCE,
                    "transport/tcp/internal/bundles/OutgoingRequest.java",
                    "return state != WITHDRAWN;",
                    "return state != WITHDRAWN && position == 0;"),
            new Mutant(
                    "answers to the questions of an earlier run count",
                    READS,
                    "node/internal/read/PendingReads.java",
                    "runId = ((long) random.next(1 << 30) << 32) ^ random.next(1 << 30);",
                    "runId = 0;"),
            new Mutant(
                    "a lease does not end with time, as in a process that is stopped and goes on",
                    READS,
                    "node/internal/read/LeaderLease.java",
                    "? 0 : endNanos - clock.nanoTime();",
                    "? 0 : lengthNanos;"),
            new Mutant(
                    "a lease is kept while leadership is handed over",
                    READS,
                    "node/internal/read/LeaderLease.java",
                    "        held = false;\n        endedTerm = leaderTerm;\n",
                    ""),
            new Mutant(
                    "a refused connection ends the promise that a lease rests on",
                    READS,
                    "node/internal/read/LeaderLeaseVoteGuard.java",
                    "boolean free = waivedTerm == core.term() && ticks.now() - leasedAtTick >= electionTicks;",
                    "boolean free = true;\n        leasedAtTick = -electionTicks;"),
            new Mutant(
                    "a leader takes a lease without asking for promises",
                    READS,
                    "node/internal/read/LinearizableReads.java",
                    "lease.mayUseRound(nowNanos) ? nodeState.leadingTerm() : 0;",
                    "nodeState.leadingTerm();"),
            new Mutant(
                    "an older version starts after the way back is closed",
                    VERSIONS,
                    "internal/requests/version/DataDirectoryDowngradeGuard.java",
                    "if (!settings.version().covers(floor)) {",
                    "if (floor.level() < 0) {"),
            new Mutant(
                    "a joiner's version is not checked",
                    VERSIONS,
                    "internal/requests/version/DataDirectoryDowngradeGuard.java",
                    "if (directory.member().dialect() != Dialect.NATIVE) {",
                    "if (floor.level() >= 0) {"),
            new Mutant(
                    "an id is given away twice",
                    WHO,
                    "internal/state/machine/MemberTable.java",
                    "return new MemberTable(members, removed, nextId + 1, required, rehearsal);",
                    "return new MemberTable(members, removed, nextId, required, rehearsal);"),
            new Mutant(
                    "the id of a removed member is given to the next",
                    WHO,
                    "internal/state/machine/MemberTable.java",
                    "        long next = nextId;\n",
                    "        long next = 1;\n"),
            new Mutant(
                    "nobody learns where members have moved",
                    COME_AND_GO,
                    "internal/management/membership/PeerAddressRediscovery.java",
                    "contacts.learnFromMember(member, address);",
                    ""),
            new Mutant(
                    "a voter goes although the others are no majority",
                    COME_AND_GO,
                    "internal/management/membership/NewVoterQuorumCheck.java",
                    "return change.hasMajority(proven)",
                    "return change.hasMajority(change.voters())"),
            new Mutant(
                    "a joiner votes at once",
                    COME_AND_GO,
                    "internal/management/membership/JoinTask.java",
                    "ConfChangeType.ADD_LEARNER_NODE,",
                    "ConfChangeType.ADD_NODE,"),
            new Mutant(
                    "a request for a snapshot joins one that was pinned earlier",
                    KEPT,
                    "node/internal/snapshot/SnapshotSchedule.java",
                    "request.minIndex = commit;",
                    "request.minIndex = 0;"),
            new Mutant(
                    "recovery trusts a commit index that is two changes behind",
                    KEPT,
                    "node/internal/storage/StartupLogRecovery.java",
                    "proven = lastChange;",
                    "proven = stored;"),
            new Mutant(
                    "an Error of a query stops the member",
                    SERVES,
                    "internal/foundation/application/ApplicationCodeInvoker.java",
                    "return code.apply(argument);\n        } catch (Throwable thrown) {",
                    "return code.apply(argument);\n        } catch (RuntimeException thrown) {"),
            new Mutant(
                    "a learner is promoted whatever it has stored",
                    COME_AND_GO,
                    "internal/management/membership/NewVoterQuorumCheck.java",
                    "if (!laggingLearners.isEmpty()) {",
                    "if (laggingLearners.size() < 0) {"),
            new Mutant(
                    "a client's requests name no cluster",
                    WHO,
                    "internal/requests/route/InFlightCall.java",
                    "LeaderTaskSender.send(target.caller, target.clusterId,",
                    "LeaderTaskSender.send(target.caller, 0,"),
            new Mutant(
                    "a connection stays where a stale name has led it",
                    SERVES,
                    "transport/tcp/internal/dial/DnsChangeDetector.java",
                    "onMoved.accept(connection.address);",
                    ""),
            new Mutant(
                    "a member answers a call that is meant for another",
                    READS,
                    "internal/requests/rpc/RpcTable.java",
                    "receiver == ownId",
                    "true"),
            new Mutant(
                    "a check's refusal lifts the doubt of an earlier try",
                    ONCE,
                    "internal/requests/retry/RetryingRequest.java",
                    "earlier == null || refusedQuery ||",
                    "earlier == null || failure.kind() == Failure.Kind.COMMAND_REFUSED ||"),
            new Mutant(
                    "a founder that is listed alone derives the same cluster id again",
                    WHO,
                    "internal/assembly/process/NewMemberInitializer.java",
                    "first.size() == 1 ? ClusterIds.founded(",
                    "first.isEmpty() ? ClusterIds.founded("),
            new Mutant(
                    "a leader stays although its state machine hangs",
                    SERVES,
                    "node/internal/loop/RaftEventLoop.java",
                    "fault == null ? commitStalls.fault() : fault",
                    "commitStalls.fault()"),
            new Mutant(
                    "a query that hangs is repeated at the next leader",
                    HARM,
                    "internal/requests/command/QueryTask.java",
                    "Failure.Kind.COMMAND_REFUSED,",
                    "Failure.Kind.NOT_LEADER,"),
            new Mutant(
                    "a backup goes on although its first member hangs",
                    HARM,
                    "internal/management/client/MemberAdminClient.java",
                    "asked.add(member);",
                    ""),
            new Mutant(
                    "a verification pins on all members without a trial",
                    HARM,
                    "internal/management/verify/ClusterStateVerifier.java",
                    "members.size() > 1",
                    "members.isEmpty()"),
            new Mutant(
                    "a member does not tell that it hangs while it pins its state",
                    HARM,
                    "internal/state/machine/SnapshotCaptureLock.java",
                    "return pinning;",
                    "return false;"),
            new Mutant(
                    "a snapshot that throws stops the member",
                    HARM,
                    "internal/state/machine/ReplicatedState.java",
                    "guard.pin(() -> RecordCodecScope.call(records, () -> stubs.pin(metadata.index(), required())))",
                    "stubs.pin(metadata.index(), required())"),
            new Mutant(
                    "callers of another kind are admitted",
                    WHO,
                    "internal/management/identity/MemberConnectionAdmission.java",
                    "ApplicationKindCompatibility.match(ownKind, clusterKind)",
                    "ApplicationKindCompatibility.match(ApplicationKindCompatibility.NONE, clusterKind)"),
            new Mutant(
                    "an older copy of a directory is let in",
                    COPIED,
                    "internal/management/identity/CopiedDirectoryDetector.java",
                    "!NodeStartHistory.mayInclude(starts, last.start)",
                    "starts.isEmpty()"),
            new Mutant(
                    "a clone is let in beside its original",
                    COPIED,
                    "internal/management/identity/CopiedDirectoryDetector.java",
                    "if (contacts.isReachableElsewhere(caller.node(), caller.address())) {",
                    "if (caller.node() == 0) {"),
            new Mutant(
                    "a survivor begins a new cluster with changes that are not committed",
                    COPIED,
                    "StoppedMember.java",
                    "log.append(GROUP, new HardState(term, 0, last.index() + entries.size()), entries);",
                    "log.append(GROUP, new HardState(term, 0, last.index()), entries);"));

    /** No world of the first two hundred seeds shows them; whether a later one does is tried on request only. */
    static final List<Mutant> ELUSIVE = List.of(
            new Mutant(
                    "one of two voters is removed in one step",
                    COME_AND_GO,
                    "internal/management/membership/MembershipChangeRunner.java",
                    "if (removedVoters(change) == 0",
                    "if (removedVoters(change) >= 0"),
            new Mutant(
                    "a request whose place was overtaken is lost at once",
                    ONCE,
                    "node/internal/propose/PendingProposals.java",
                    "overtaken.add(current.removeLast());",
                    "lost.accept(current.removeLast());"),
            new Mutant(
                    "who was removed is forgotten with the next change",
                    WHO,
                    "internal/state/machine/MemberTable.java",
                    "        gone.addAll(removed);\n",
                    ""));

    private HarnessBugs() {}
}

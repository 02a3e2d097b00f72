package dev.coracle.lab.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeTransition;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Describe;
import dev.coracle.raft.MessageType;
import dev.coracle.raft.RaftConfig;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.ReadOnlyOption;
import dev.coracle.raft.RequestOutcome;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.UncommittedSizeRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The script language that controls a cluster. Commands make nodes tick, propose or process a Ready, or deliver
 * messages between nodes. Each command's output is everything that the nodes logged and emitted meanwhile. Nodes are
 * identified by IDs that start at 1.
 */
final class InteractionScript implements ScriptInterpreter {
    private final ScriptOutputCollector log = new ScriptOutputCollector();
    private final ScriptedCluster environment = new ScriptedCluster(log);

    @Override
    public String run(ScriptDirective directive) {
        log.take();
        String error = "";
        try {
            handle(directive);
            environment.checkInvariants();
        } catch (CommandException e) {
            error = e.text();
            if (log.isSilent()) {
                // Output is suppressed (log level NONE), so print only the error. Discard anything that the command
                // logged while it had temporarily enabled logging.
                log.take();
            }
        }
        // If the log level is NONE, the log is empty, so the output consists only of the error, if any.
        String answer = log.take() + error;
        return answer.isEmpty() ? "ok" : answer;
    }

    private void handle(ScriptDirective directive) throws CommandException {
        switch (directive.command()) {
            case "_breakpoint" -> {}
            case "add-nodes" -> addNodes(directive);
            case "adjust-inflight" -> adjustInflight(directive);
            case "assign-commit-groups" -> assignCommitGroups(directive);
            case "bootstrap" -> bootstrap(directive);
            case "campaign" -> firstNode(directive).raft.campaign();
            case "compact" ->
                environment.compact(
                        firstNode(directive),
                        ScriptArgumentParser.parseIndex(directive.argument(1).key()));
            case "deliver-msgs" -> deliverMessages(directive);
            case "fetched-entries" -> firstNode(directive).answerFetches().forEach(this::printRefusal);
            case "forget-leader" -> firstNode(directive).raft.forgetLeader();
            case "log-level" -> log.setLevel(directive.argument(0).key());
            case "ping" -> printRefusal(firstNode(directive).raft.ping());
            case "process-append-thread" ->
                each(directive, "processing append thread", environment::processAppendThread);
            case "process-apply-thread" -> each(directive, "processing apply thread", environment::processApplyThread);
            case "process-ready" -> each(directive, "handling Ready", environment::processReady);
            case "propose" -> propose(directive);
            case "propose-conf-change" -> proposeConfChange(directive);
            case "raft-log" -> environment.printLog(firstNode(directive));
            case "raft-state" -> environment.printStates();
            case "read-index" -> readIndex(directive);
            case "report-snapshot" -> reportSnapshot(directive);
            case "report-unreachable" -> reportUnreachable(directive);
            case "request-snapshot" -> printRefusal(firstNode(directive).raft.requestSnapshot());
            case "restart" -> each(directive, "restarting", environment::restart);
            case "send-snapshot" -> sendSnapshot(directive);
            case "set-randomized-election-timeout" -> setElectionTimeout(directive);
            case "stabilize" -> stabilize(directive);
            case "status" -> environment.printProgress(firstNode(directive));
            case "tick" ->
                tick(
                        directive,
                        ScriptArgumentParser.integer(directive.argument(1).key()));
            case "tick-election" -> tick(directive, ScriptNode.ELECTION_TICKS);
            case "tick-heartbeat" -> tick(directive, ScriptNode.HEARTBEAT_TICKS);
            case "tune" -> tune(directive);
            case "transfer-leadership" -> transferLeadership(directive);
            default -> throw new CommandException("unknown command");
        }
    }

    private void addNodes(ScriptDirective directive) throws CommandException {
        int count = ScriptArgumentParser.integer(directive.argument(0).key());
        RaftConfig.Builder config = RaftConfig.builder()
                // etcd's scripts expect the vote requests before the candidate's own vote is durable.
                .votesWaitForStorage(false)
                .electionTicks(ScriptNode.ELECTION_TICKS)
                .heartbeatTicks(ScriptNode.HEARTBEAT_TICKS)
                .maxSizePerMessage(RaftConfig.NO_LIMIT)
                .maxInflightMessages(Integer.MAX_VALUE)
                .logger(log);
        List<Long> voters = new ArrayList<>();
        List<Long> learners = new ArrayList<>();
        long index = 0;
        boolean async = false;
        boolean fetchesEntries = false;
        Bytes content = Bytes.EMPTY;
        for (ScriptArgument argument : directive.arguments()) {
            for (String value : argument.values()) {
                switch (argument.key()) {
                    case "voters" -> voters.add(ScriptArgumentParser.unsigned(value));
                    case "learners" -> learners.add(ScriptArgumentParser.unsigned(value));
                    case "index" -> {
                        index = ScriptArgumentParser.index(value);
                        config.applied(index);
                    }
                    case "content" -> content = Bytes.of(value.getBytes(UTF_8));
                    case "async-storage-writes" -> async = ScriptArgumentParser.truth(value);
                    case "fetch-entries" -> fetchesEntries = ScriptArgumentParser.truth(value);
                    default -> configure(config, argument.key(), value);
                }
            }
        }
        ConfState members = new ConfState(voters, learners, List.of(), List.of(), false);
        Snapshot start = new Snapshot(new SnapshotMetadata(index, 0, members), content);
        environment.addNodes(count, config, new ScriptNode.Setup(async, fetchesEntries), start);
    }

    private static void configure(RaftConfig.Builder config, String key, String value) throws CommandException {
        switch (key) {
            case "batch-append" -> config.batchAppend(ScriptArgumentParser.truth(value));
            case "checkquorum" -> config.checkQuorum(ScriptArgumentParser.truth(value));
            case "disable-conf-change-validation" ->
                config.disableConfChangeValidation(ScriptArgumentParser.truth(value));
            case "disable-proposal-forwarding" -> config.disableProposalForwarding(ScriptArgumentParser.truth(value));
            case "group-commit" -> config.groupCommit(ScriptArgumentParser.truth(value));
            case "inflight" -> config.maxInflightMessages(ScriptArgumentParser.integer(value));
            case "max-committed-size-per-ready" -> config.maxCommittedSizePerReady(size(value));
            case "max-election-ticks" -> config.maxElectionTicks(ScriptArgumentParser.integer(value));
            case "max-inflight-bytes" -> config.maxInflightBytes(size(value));
            case "max-size-per-msg" -> config.maxSizePerMessage(size(value));
            case "max-uncommitted-size" -> config.maxUncommittedSize(size(value));
            case "max-unpersisted-apply" -> config.maxUnpersistedApply(ScriptArgumentParser.index(value));
            case "min-election-ticks" -> config.minElectionTicks(ScriptArgumentParser.integer(value));
            case "prevote" -> config.preVote(ScriptArgumentParser.truth(value));
            case "priority" -> config.priority(ScriptArgumentParser.unsigned(value));
            case "read-only" -> config.readOnlyOption(readOnlyOption(value));
            case "share-commit" -> config.shareCommit(ScriptArgumentParser.truth(value));
            case "skip-broadcast-commit" -> config.skipBroadcastCommit(ScriptArgumentParser.truth(value));
            case "step-down-on-removal" -> config.stepDownOnRemoval(ScriptArgumentParser.truth(value));
            case "uncommitted-until" -> config.uncommittedSizeRule(uncommittedSizeRule(value));
            case "votes-wait-for-storage" -> config.votesWaitForStorage(ScriptArgumentParser.truth(value));
            default -> {
                // Ignore unknown arguments, as etcd's script interpreter does.
            }
        }
    }

    /** Parses a size in bytes. A value that does not fit in 63 bits means no limit. */
    private static long size(String text) {
        long value = ScriptArgumentParser.unsigned(text);
        return value < 0 ? RaftConfig.NO_LIMIT : value;
    }

    private static ReadOnlyOption readOnlyOption(String text) throws CommandException {
        return switch (text) {
            case "safe" -> ReadOnlyOption.SAFE;
            case "lease-based" -> ReadOnlyOption.LEASE_BASED;
            default -> throw new CommandException("invalid read-only option " + Describe.quote(text));
        };
    }

    private static UncommittedSizeRule uncommittedSizeRule(String text) {
        return switch (text) {
            case "applied" -> UncommittedSizeRule.UNTIL_APPLIED;
            case "handed-out" -> UncommittedSizeRule.UNTIL_HANDED_OUT;
            default -> throw new InvalidDirectiveException("uncommitted-until is applied or handed-out, not %s", text);
        };
    }

    private void deliverMessages(ScriptDirective directive) {
        MessageType type = null;
        List<Long> senders = new ArrayList<>();
        boolean duplicate = false;
        List<ScriptedCluster.Target> targets = new ArrayList<>();
        for (ScriptArgument argument : directive.arguments()) {
            if (argument.isWord()) {
                addTarget(targets, argument.key(), false);
            }
            for (String value : argument.values()) {
                switch (argument.key()) {
                    case "drop" -> addTarget(targets, value, true);
                    case "duplicate" -> duplicate = ScriptArgumentParser.truth(value);
                    case "from" -> senders.add(ScriptArgumentParser.unsigned(value));
                    case "type" -> type = messageType(value);
                    default -> {
                        // Ignore unknown arguments, as etcd's script interpreter does.
                    }
                }
            }
        }
        if (!environment.deliver(new ScriptedCluster.Choice(type, senders), targets, duplicate)) {
            log.printLine("no messages");
        }
    }

    private static void addTarget(List<ScriptedCluster.Target> targets, String text, boolean drop) {
        long id = ScriptArgumentParser.unsigned(text);
        // Reject drop=N if node N is already listed, as etcd does. The node's messages would already have been
        // delivered, leaving none to drop.
        if (drop && targets.stream().anyMatch(target -> target.id() == id)) {
            throw new InvalidDirectiveException("can't both deliver and drop msgs to %s", text);
        }
        targets.add(new ScriptedCluster.Target(id, drop));
    }

    private static @Nullable MessageType messageType(String name) {
        for (MessageType type : MessageType.values()) {
            if (type.etcdName().equals(name)) {
                return type;
            }
        }
        throw new InvalidDirectiveException("unknown message type %s", name);
    }

    private void propose(ScriptDirective directive) throws CommandException {
        if (directive.arguments().size() != 2 || !directive.argument(1).isWord()) {
            throw new InvalidDirectiveException("propose needs a node and one word of data");
        }
        environment.propose(firstNode(directive), directive.argument(1).key().getBytes(UTF_8));
    }

    private void proposeConfChange(ScriptDirective directive) throws CommandException {
        ScriptNode node = firstNode(directive);
        boolean v1 = false;
        ConfChangeTransition transition = ConfChangeTransition.AUTO;
        for (ScriptArgument argument : directive.arguments()) {
            for (String value : argument.values()) {
                switch (argument.key()) {
                    case "v1" -> v1 = ScriptArgumentParser.parseTruth(value);
                    case "transition" -> transition = transition(value);
                    default -> throw new CommandException("unknown command " + argument.key());
                }
            }
        }
        List<ConfChangeSingle> changes = ScriptArgumentParser.parseChanges(directive.input());
        if (!v1) {
            ConfChangeV2 change = new ConfChangeV2(transition, changes, Bytes.EMPTY);
            ScriptedCluster.requireAccepted(node.raft.proposeConfChange(change));
            return;
        }
        if (changes.size() != 1 || transition != ConfChangeTransition.AUTO) {
            throw new CommandException("v1 conf change can only have one operation and no transition");
        }
        ConfChangeSingle only = changes.get(0);
        ScriptedCluster.requireAccepted(node.raft.proposeConfChange(new ConfChange(only.type(), only.nodeId())));
    }

    private static ConfChangeTransition transition(String text) throws CommandException {
        return switch (text) {
            case "auto" -> ConfChangeTransition.AUTO;
            case "implicit" -> ConfChangeTransition.JOINT_IMPLICIT;
            case "explicit" -> ConfChangeTransition.JOINT_EXPLICIT;
            default -> throw new CommandException("unknown transition " + text);
        };
    }

    private void bootstrap(ScriptDirective directive) {
        List<Bootstrap.Peer> peers = new ArrayList<>();
        for (ScriptArgument argument : directive.arguments()) {
            for (String value : argument.values()) {
                switch (argument.key()) {
                    case "voters" -> peers.add(new Bootstrap.Peer(ScriptArgumentParser.unsigned(value), Bytes.EMPTY));
                    case "learners" ->
                        peers.add(new Bootstrap.Peer(ScriptArgumentParser.unsigned(value), Bytes.EMPTY, true));
                    default ->
                        throw new InvalidDirectiveException(
                                "bootstrap takes voters and learners, not %s", argument.key());
                }
            }
        }
        try {
            firstNode(directive).raft.bootstrap(peers);
        } catch (IllegalStateException e) {
            throw new InvalidDirectiveException("%s", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Prints the reason if the Raft core has refused a request. etcd's scripts have no such output, because requests in
     * etcd return no result.
     */
    private void printRefusal(RequestOutcome outcome) {
        if (!outcome.isAccepted()) {
            log.printLine(outcome.name());
        }
    }

    private void adjustInflight(ScriptDirective directive) {
        long member = ScriptArgumentParser.unsigned(directive.argument(1).key());
        int maxMessages = ScriptArgumentParser.integer(directive.argument(2).key());
        printRefusal(firstNode(directive).raft.adjustMaxInflightMessages(member, maxMessages));
    }

    private void assignCommitGroups(ScriptDirective directive) {
        Map<Long, Long> groups = new TreeMap<>();
        for (ScriptArgument argument : directive.arguments()) {
            for (String group : argument.values()) {
                groups.put(ScriptArgumentParser.unsigned(argument.key()), ScriptArgumentParser.unsigned(group));
            }
        }
        firstNode(directive).raft.assignCommitGroups(groups);
    }

    private void tune(ScriptDirective directive) {
        RawNode raft = firstNode(directive).raft;
        for (ScriptArgument argument : directive.arguments()) {
            for (String value : argument.values()) {
                switch (argument.key()) {
                    case "batch-append" -> raft.setBatchAppend(ScriptArgumentParser.truth(value));
                    case "checkquorum" -> raft.setCheckQuorum(ScriptArgumentParser.truth(value));
                    case "group-commit" -> raft.setGroupCommit(ScriptArgumentParser.truth(value));
                    case "max-committed-size-per-ready" -> raft.setMaxCommittedSizePerReady(size(value));
                    case "max-unpersisted-apply" -> raft.setMaxUnpersistedApply(ScriptArgumentParser.index(value));
                    case "priority" -> raft.setPriority(ScriptArgumentParser.unsigned(value));
                    case "skip-broadcast-commit" -> raft.setSkipBroadcastCommit(ScriptArgumentParser.truth(value));
                    default -> throw new InvalidDirectiveException("%s cannot be tuned", argument.key());
                }
            }
        }
    }

    private void readIndex(ScriptDirective directive) {
        byte[] context = directive.argument(1).key().getBytes(UTF_8);
        firstNode(directive).raft.readIndex(Bytes.of(context));
    }

    private void reportSnapshot(ScriptDirective directive) throws CommandException {
        List<ScriptNode> nodes = nodes(directive);
        if (nodes.size() != 2) {
            throw new CommandException(
                    "must specify exactly two node indexes: node on which to report, and receiver of the snapshot");
        }
        boolean failed = ScriptArgumentParser.truth(directive.value("failed"));
        nodes.get(0).raft.reportSnapshot(nodes.get(1).id, failed);
    }

    private void reportUnreachable(ScriptDirective directive) throws CommandException {
        List<ScriptNode> nodes = nodes(directive);
        if (nodes.size() != 2) {
            throw new CommandException(
                    "must specify exactly two node indexes: node on which to report, and reported node");
        }
        nodes.get(0).raft.reportUnreachable(nodes.get(1).id);
    }

    private void sendSnapshot(ScriptDirective directive) throws CommandException {
        List<ScriptNode> nodes = nodes(directive);
        if (nodes.size() != 2) {
            throw new CommandException("must specify exactly two node indexes: sender and receiver");
        }
        environment.sendSnapshot(nodes.get(0), nodes.get(1));
    }

    private void setElectionTimeout(ScriptDirective directive) {
        int ticks = ScriptArgumentParser.integer(directive.value("timeout"));
        if (ticks == 0) {
            throw new InvalidDirectiveException("an election timeout has at least one tick");
        }
        firstNode(directive).raft.setElectionTimeout(ticks);
    }

    private void stabilize(ScriptDirective directive) throws CommandException {
        List<ScriptNode> chosen = nodes(directive);
        log.keepingLevel(() -> {
            for (ScriptArgument argument : directive.arguments()) {
                for (String value : argument.values()) {
                    if (argument.key().equals("log-level")) {
                        log.setLevel(value);
                    }
                }
            }
            environment.stabilize(chosen.isEmpty() ? environment.allNodes() : chosen);
        });
    }

    private void tick(ScriptDirective directive, int ticks) {
        ScriptNode node = firstNode(directive);
        for (int i = 0; i < ticks; i++) {
            node.raft.tick();
        }
    }

    private void transferLeadership(ScriptDirective directive) {
        ScriptNode from = environment.node(ScriptArgumentParser.unsigned(directive.value("from")));
        ScriptNode to = environment.node(ScriptArgumentParser.unsigned(directive.value("to")));
        from.raft.transferLeader(to.id);
    }

    @FunctionalInterface
    private interface NodeAction {
        void run(ScriptNode node) throws CommandException;
    }

    /**
     * Runs an action on each node that the command names. If there are several, each node's output is indented under a
     * heading.
     */
    private void each(ScriptDirective directive, String doing, NodeAction action) throws CommandException {
        List<ScriptNode> nodes = nodes(directive);
        if (nodes.size() == 1) {
            action.run(nodes.get(0));
            return;
        }
        for (ScriptNode node : nodes) {
            environment.printHeader(node, doing);
            log.indented(() -> action.run(node));
        }
    }

    private ScriptNode firstNode(ScriptDirective directive) {
        return environment.node(
                ScriptArgumentParser.unsigned(directive.argument(0).key()));
    }

    /** Returns the nodes whose IDs are listed in a script command, in the order in which they are listed. */
    private List<ScriptNode> nodes(ScriptDirective directive) {
        List<ScriptNode> nodes = new ArrayList<>();
        for (ScriptArgument argument : directive.arguments()) {
            if (argument.isWord()) {
                nodes.add(environment.node(ScriptArgumentParser.unsigned(argument.key())));
            }
        }
        return nodes;
    }
}

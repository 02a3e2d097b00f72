package dev.coracle.raft;

import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a Raft server. Create it with {@link #builder}, which validates all values. Sizes are
 * in bytes, and times are in ticks.
 */
public final class RaftConfig {
    /** The value that disables a size limit. */
    public static final long NO_LIMIT = Long.MAX_VALUE;

    /** The maximum election timeout, because the randomized timeout is up to twice as long and must fit into an int. */
    private static final int MAX_ELECTION_TICKS = Integer.MAX_VALUE / 2;

    final long id;
    final int electionTicks;
    final int minElectionTicks;
    final int maxElectionTicks;
    final int heartbeatTicks;
    final Storage storage;
    final ConfChangeCodec codec;
    final RandomSource random;
    final long applied;
    final boolean asyncStorageWrites;
    final long maxSizePerMessage;
    final long maxCommittedSizePerReady;
    final long maxUncommittedSize;
    final int maxInflightMessages;
    final long maxInflightBytes;
    final boolean checkQuorum;
    final boolean preVote;
    final ReadOnlyOption readOnlyOption;
    final boolean disableProposalForwarding;
    final boolean disableConfChangeValidation;
    final boolean stepDownOnRemoval;
    final boolean votesWaitForStorage;
    final long priority;
    final boolean groupCommit;
    final boolean shareCommit;
    final boolean skipBroadcastCommit;
    final boolean batchAppend;
    final long maxUnpersistedApply;
    final UncommittedSizeRule uncommittedSizeRule;
    final RaftLogger logger;
    final RaftObserver observer;

    private RaftConfig(Builder b) {
        id = b.id;
        electionTicks = b.electionTicks;
        minElectionTicks = b.minElectionTicks == 0 ? b.electionTicks : b.minElectionTicks;
        maxElectionTicks = b.maxElectionTicks == 0 ? 2 * b.electionTicks : b.maxElectionTicks;
        heartbeatTicks = b.heartbeatTicks;
        storage = present(b.storage, "storage");
        codec = present(b.codec, "codec");
        random = present(b.random, "random");
        applied = b.applied;
        asyncStorageWrites = b.asyncStorageWrites;
        maxSizePerMessage = b.maxSizePerMessage;
        // Make this size limit at least 1 byte, because a limit of 0 would never allow any entry to be applied.
        maxCommittedSizePerReady =
                b.maxCommittedSizePerReady == 0 ? Math.max(b.maxSizePerMessage, 1) : b.maxCommittedSizePerReady;
        maxUncommittedSize = b.maxUncommittedSize == 0 ? NO_LIMIT : b.maxUncommittedSize;
        maxInflightMessages = b.maxInflightMessages;
        maxInflightBytes = b.maxInflightBytes == 0 ? NO_LIMIT : b.maxInflightBytes;
        checkQuorum = b.checkQuorum;
        preVote = b.preVote;
        readOnlyOption = b.readOnlyOption;
        disableProposalForwarding = b.disableProposalForwarding;
        disableConfChangeValidation = b.disableConfChangeValidation;
        stepDownOnRemoval = b.stepDownOnRemoval;
        votesWaitForStorage = b.votesWaitForStorage == null ? b.asyncStorageWrites : b.votesWaitForStorage;
        priority = b.priority;
        groupCommit = b.groupCommit;
        shareCommit = b.shareCommit;
        skipBroadcastCommit = b.skipBroadcastCommit;
        batchAppend = b.batchAppend;
        maxUnpersistedApply = b.maxUnpersistedApply;
        uncommittedSizeRule = b.uncommittedSizeRule;
        logger = b.logger;
        observer = b.observer;
    }

    /** Returns a builder with the default values. The ID, storage, codec and random source are required. */
    public static Builder builder() {
        return new Builder();
    }

    /** Checks that lease-based reads are combined with check-quorum, without which a lease is unsafe. */
    static void requireCheckQuorum(ReadOnlyOption readOnlyOption, boolean checkQuorum) {
        if (readOnlyOption == ReadOnlyOption.LEASE_BASED && !checkQuorum) {
            throw new IllegalArgumentException("readOnlyOption: LEASE_BASED needs checkQuorum");
        }
    }

    private static <T> T present(@Nullable T value, String field) {
        if (value == null) {
            throw new IllegalArgumentException(field + " must be given");
        }
        return value;
    }

    /** A builder for a {@link RaftConfig}. Each setter documents its valid range, which {@link #build} checks. */
    public static final class Builder {
        private long id;
        private int electionTicks = 10;
        private int minElectionTicks;
        private int maxElectionTicks;
        private int heartbeatTicks = 1;
        private @Nullable Storage storage;
        private @Nullable ConfChangeCodec codec;
        private @Nullable RandomSource random;
        private long applied;
        private boolean asyncStorageWrites;
        private long maxSizePerMessage = 1 << 20;
        private long maxCommittedSizePerReady;
        private long maxUncommittedSize;
        private int maxInflightMessages = 256;
        private long maxInflightBytes;
        private boolean checkQuorum;
        private boolean preVote;
        private ReadOnlyOption readOnlyOption = ReadOnlyOption.SAFE;
        private boolean disableProposalForwarding;
        private boolean disableConfChangeValidation;
        private boolean stepDownOnRemoval;
        private @Nullable Boolean votesWaitForStorage;
        private long priority;
        private boolean groupCommit;
        private boolean shareCommit;
        private boolean skipBroadcastCommit;
        private boolean batchAppend;
        private long maxUnpersistedApply;
        private UncommittedSizeRule uncommittedSizeRule = UncommittedSizeRule.UNTIL_APPLIED;
        private RaftLogger logger = RaftLogger.NONE;
        private RaftObserver observer = RaftObserver.NONE;

        private Builder() {}

        /**
         * Sets the server's unsigned ID. It must not be one of the reserved IDs {@link RawNode#NONE},
         * {@code RawNode.APPEND_THREAD} and {@code RawNode.APPLY_THREAD}.
         */
        public Builder id(long value) {
            id = value;
            return this;
        }

        /**
         * Sets the election timeout in ticks. A follower starts an election after a random time between one and two
         * timeouts without a leader (§5.2). Must be greater than the heartbeat interval, typically ten times as long,
         * and at most 2^30 - 1. The default is 10.
         */
        public Builder electionTicks(int value) {
            electionTicks = value;
            return this;
        }

        /**
         * Sets the lower bound of the randomized election timeout, which must be at least {@link #electionTicks}.
         * Leases and the quorum check still use {@code electionTicks}. The default, 0, means {@code electionTicks}.
         */
        public Builder minElectionTicks(int value) {
            minElectionTicks = value;
            return this;
        }

        /**
         * Sets the exclusive upper bound of the randomized election timeout, which must be greater than the lower
         * bound. The default, 0, means twice {@link #electionTicks}.
         */
        public Builder maxElectionTicks(int value) {
            maxElectionTicks = value;
            return this;
        }

        /** Sets the number of ticks between a leader's heartbeats. Must be at least 1, which is the default. */
        public Builder heartbeatTicks(int value) {
            heartbeatTicks = value;
            return this;
        }

        /** Sets the storage from which the server reads its persisted log and state. */
        public Builder storage(Storage value) {
            storage = value;
            return this;
        }

        /** Sets the codec for the data of configuration change entries. */
        public Builder codec(ConfChangeCodec value) {
            codec = value;
            return this;
        }

        /** Sets the source of randomness for election timeouts. */
        public Builder random(RandomSource value) {
            random = value;
            return this;
        }

        /**
         * Sets the last index that the application applied before a restart. Entries up to this index are not delivered
         * again. The default is 0.
         */
        public Builder applied(long value) {
            applied = value;
            return this;
        }

        /**
         * Sets whether entries are stored and applied asynchronously, through messages to the storage and apply
         * threads, instead of between {@link RawNode#ready} and {@link RawNode#advance}. The default is false.
         */
        public Builder asyncStorageWrites(boolean value) {
            asyncStorageWrites = value;
            return this;
        }

        /**
         * Sets the maximum size of the entries in one append message. A message can always carry at least one entry.
         * Must not be negative. The default is 1 MiB.
         */
        public Builder maxSizePerMessage(long value) {
            maxSizePerMessage = value;
            return this;
        }

        /**
         * Sets the maximum size of the committed entries that have been handed to the application but not yet applied.
         * One entry is always allowed. The default, 0, means {@link #maxSizePerMessage}.
         */
        public Builder maxCommittedSizePerReady(long value) {
            maxCommittedSizePerReady = value;
            return this;
        }

        /**
         * Sets the maximum total size of the proposals that a leader has accepted but not yet applied. Proposals beyond
         * this limit are dropped. The default, 0, means no limit.
         */
        public Builder maxUncommittedSize(long value) {
            maxUncommittedSize = value;
            return this;
        }

        /**
         * Sets the maximum number of unacknowledged append messages per follower. Must be at least 1. The default is
         * 256.
         */
        public Builder maxInflightMessages(int value) {
            maxInflightMessages = value;
            return this;
        }

        /**
         * Sets the maximum size of the unacknowledged entry data per follower. Must be at least
         * {@link #maxSizePerMessage}, or 0 for no limit.
         */
        public Builder maxInflightBytes(long value) {
            maxInflightBytes = value;
            return this;
        }

        /**
         * Sets whether a leader steps down if it has not heard from a quorum for an election timeout. The default is
         * false.
         */
        public Builder checkQuorum(boolean value) {
            checkQuorum = value;
            return this;
        }

        /**
         * Sets whether a server asks for pre-votes before it starts an election (thesis §9.6). The default is false.
         */
        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        /**
         * Sets how a leader confirms its leadership for reads. {@link ReadOnlyOption#LEASE_BASED} requires
         * {@link #checkQuorum}. The default is {@link ReadOnlyOption#SAFE}.
         */
        public Builder readOnlyOption(ReadOnlyOption value) {
            readOnlyOption = value;
            return this;
        }

        /** Sets whether a follower drops proposals instead of forwarding them to the leader. The default is false. */
        public Builder disableProposalForwarding(boolean value) {
            disableProposalForwarding = value;
            return this;
        }

        /**
         * Sets whether a leader accepts configuration changes without checking them against a pending change. This is
         * for applications that validate changes before applying them. The default is false.
         */
        public Builder disableConfChangeValidation(boolean value) {
            disableConfChangeValidation = value;
            return this;
        }

        /** Sets whether a leader steps down when it is removed or demoted. The default is false. */
        public Builder stepDownOnRemoval(boolean value) {
            stepDownOnRemoval = value;
            return this;
        }

        /**
         * Sets whether a candidate sends vote requests only after its new term and its own vote are durable. The
         * default is true with {@link #asyncStorageWrites}, unlike in etcd. If you turn it off, an elected candidate can
         * crash, forget its term, and be elected again in that term with a different log.
         */
        public Builder votesWaitForStorage(boolean value) {
            votesWaitForStorage = value;
            return this;
        }

        /**
         * Sets this server's election priority. This server does not vote for a candidate with a lower priority, unless
         * the candidate's log is longer than its own. The default is 0, which is also the priority of candidates that
         * run etcd's raft library.
         */
        public Builder priority(long value) {
            priority = value;
            return this;
        }

        /**
         * Sets whether an entry is committed only when it is on a majority and on members of at least two commit
         * groups, such as data centers; see {@link RawNode#assignCommitGroups}. The default is false.
         */
        public Builder groupCommit(boolean value) {
            groupCommit = value;
            return this;
        }

        /**
         * Sets whether vote requests, vote rejections and acknowledgments carry the sender's commit index, and whether
         * this server advances its own commit index from them. This feature comes from the raft-rs library. The default
         * is false.
         */
        public Builder shareCommit(boolean value) {
            shareCommit = value;
            return this;
        }

        /**
         * Sets whether a leader delays announcing a new commit index until its next append or heartbeat. That saves
         * messages, but followers apply entries later. While a configuration change is pending, the index is always
         * announced immediately. The default is false.
         */
        public Builder skipBroadcastCommit(boolean value) {
            skipBroadcastCommit = value;
            return this;
        }

        /**
         * Sets whether new entries are merged into an unsent append to the same member, up to
         * {@link #maxSizePerMessage}. The default is false.
         */
        public Builder batchAppend(boolean value) {
            batchAppend = value;
            return this;
        }

        /**
         * Sets how many committed entries a leader may apply before its own storage has persisted them. After a crash,
         * the log may then end before the last applied entry, so the application must either keep its state only in
         * memory, or tolerate a state that is ahead of the log. This applies only with {@link #asyncStorageWrites}. The
         * default is 0.
         */
        public Builder maxUnpersistedApply(long value) {
            maxUnpersistedApply = value;
            return this;
        }

        /**
         * Sets the rule that determines which entries count against {@link #maxUncommittedSize}. With
         * {@link UncommittedSizeRule#UNTIL_HANDED_OUT}, {@code maxUncommittedSize} must be at least
         * {@link #maxSizePerMessage}.
         */
        public Builder uncommittedSizeRule(UncommittedSizeRule value) {
            uncommittedSizeRule = value;
            return this;
        }

        /** Sets the logger for the core's messages. The default is {@link RaftLogger#NONE}. */
        public Builder logger(RaftLogger value) {
            logger = value;
            return this;
        }

        /**
         * Sets the observer of role, leader, commit and configuration changes. The default is
         * {@link RaftObserver#NONE}.
         */
        public Builder observer(RaftObserver value) {
            observer = value;
            return this;
        }

        /**
         * Validates the values and builds the configuration.
         *
         * @throws IllegalArgumentException if a value is invalid; the message names the setting, its value and the
         *     constraint
         */
        public RaftConfig build() {
            rule(id != RawNode.NONE, "id", id, "must not be 0");
            if (RawNode.isLocalThread(id)) {
                throw new IllegalArgumentException(
                        "id: " + Long.toUnsignedString(id) + " stands for one of the server's threads");
            }
            rule(heartbeatTicks > 0, "heartbeatTicks", heartbeatTicks, "must be greater than 0");
            rule(
                    electionTicks > heartbeatTicks,
                    "electionTicks",
                    electionTicks,
                    "must be greater than heartbeatTicks " + heartbeatTicks);
            rule(
                    electionTicks <= MAX_ELECTION_TICKS,
                    "electionTicks",
                    electionTicks,
                    "must be at most " + MAX_ELECTION_TICKS);
            rule(
                    minElectionTicks == 0 || minElectionTicks >= electionTicks,
                    "minElectionTicks",
                    minElectionTicks,
                    "must be 0 or at least electionTicks " + electionTicks);
            int atLeast = minElectionTicks == 0 ? electionTicks : minElectionTicks;
            int below = maxElectionTicks == 0 ? 2 * electionTicks : maxElectionTicks;
            rule(
                    atLeast < below,
                    "maxElectionTicks",
                    below,
                    "must be 0 or greater than the minimum of election ticks " + atLeast);
            rule(applied >= 0, "applied", applied, "must not be negative");
            rule(maxSizePerMessage >= 0, "maxSizePerMessage", maxSizePerMessage, "must not be negative");
            rule(
                    maxCommittedSizePerReady >= 0,
                    "maxCommittedSizePerReady",
                    maxCommittedSizePerReady,
                    "must not be negative");
            rule(maxUncommittedSize >= 0, "maxUncommittedSize", maxUncommittedSize, "must not be negative");
            rule(maxInflightMessages > 0, "maxInflightMessages", maxInflightMessages, "must be greater than 0");
            rule(
                    maxInflightBytes == 0 || maxInflightBytes >= maxSizePerMessage,
                    "maxInflightBytes",
                    maxInflightBytes,
                    "must be 0 or at least maxSizePerMessage " + maxSizePerMessage);
            rule(maxUnpersistedApply >= 0, "maxUnpersistedApply", maxUnpersistedApply, "must not be negative");
            rule(
                    uncommittedSizeRule != UncommittedSizeRule.UNTIL_HANDED_OUT
                            || maxUncommittedSize == 0
                            || maxUncommittedSize >= maxSizePerMessage,
                    "maxUncommittedSize",
                    maxUncommittedSize,
                    "must be 0 or at least maxSizePerMessage " + maxSizePerMessage);
            requireCheckQuorum(readOnlyOption, checkQuorum);
            return new RaftConfig(this);
        }

        private static void rule(boolean holds, String field, long value, String rule) {
            if (!holds) {
                throw new IllegalArgumentException(field + ": " + value + " " + rule);
            }
        }
    }
}

package dev.coracle.race;

import dev.coracle.Codec;
import dev.coracle.Member;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.benchmarks.CountingStateMachine;
import dev.coracle.node.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A Coracle member with default settings, as one of the systems that the benchmark compares. */
public final class CoracleNode implements BenchmarkNode {
    private static final int ELECTION_TICKS = 10;

    private final Raft<byte[], @Nullable Void, CountingStateMachine> member;

    /** Starts the node. */
    public CoracleNode(BenchmarkNodeConfig place) throws StartException, StorageException {
        var builder = Raft.builder(new CountingStateMachine(), Codec.bytes(), Codec.nothing());
        configure(builder, place);
        if (place.site().timeouts() == ClusterTimeoutSettings.EQUAL) {
            builder.tickInterval(ClusterTimeoutSettings.ELECTION.dividedBy(ELECTION_TICKS))
                    .electionTicks(ELECTION_TICKS);
        }
        member = builder.start();
    }

    /** Configures a member with its address, its data directory and the initial members. */
    public static void configure(RaftBuilder<?, ?, ?> builder, BenchmarkNodeConfig place) {
        builder.raftAddress(place.site().address(place.number()))
                .dataDirectory(place.folder())
                .members(IntStream.range(0, COUNT)
                        .mapToObj(node -> Member.voter(node + 1, place.site().address(node)))
                        .toList());
    }

    @Override
    public boolean isLeading() {
        return member.leader().filter(leader -> leader.id() == member.id()).isPresent();
    }

    @Override
    public CompletableFuture<?> propose(byte[] command) {
        return member.propose(command);
    }

    @Override
    // Suppresses a false warning: the null checker does not track nullable type arguments.
    @SuppressWarnings("NullAway")
    public CompletableFuture<?> read(byte[] query) {
        return member.read(counter -> counter.query(query));
    }
}

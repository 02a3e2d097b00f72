package dev.coracle.internal.requests.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.Applied;
import dev.coracle.ClientSession;
import dev.coracle.CommandRefusedException;
import dev.coracle.Consistency;
import dev.coracle.EntryInfo;
import dev.coracle.Proposer;
import dev.coracle.Raft;
import dev.coracle.RaftException;
import dev.coracle.Stock;
import dev.coracle.StockCluster;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the proposer gets, on the leader and on a follower: results, null and refusals. */
@Timeout(60)
@Tag("slow")
class RefusedCommandTest {
    private StockCluster cluster;

    @BeforeEach
    void open() throws Exception {
        cluster = new StockCluster(builder -> builder.commandCheck(command -> {
            if (command.equals("+0")) {
                throw new CommandRefusedException("nothing comes in");
            }
        }));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private List<Proposer<String, Long>> proposers() {
        Raft<String, Long, Stock> leader = cluster.leader();
        Raft<String, Long, Stock> follower = cluster.follower();
        return List.of(
                leader,
                follower,
                leader.openSession().join(),
                follower.openSession().join());
    }

    private static RaftException refusal(Proposer<String, Long> proposer, String command) {
        RaftException refusal =
                RaftException.of(catchThrowable(() -> proposer.propose(command).join()));
        assertThat(refusal.kind()).as("%s", refusal).isEqualTo(RaftException.Kind.REFUSED);
        assertThat(refusal.certainty()).isEqualTo(RaftException.Certainty.NOT_DONE);
        assertThat(refusal).hasCauseInstanceOf(CommandRefusedException.class);
        return refusal;
    }

    @Test
    void theProposerGetsTheRefusalAndTheMembersContinue() {
        long pieces = 0;
        for (Proposer<String, Long> proposer : proposers()) {
            assertThat(refusal(proposer, "-100")).hasMessage("there are only " + pieces + " pieces");
            assertThat(refusal(proposer, "+0")).hasMessage("nothing comes in");
            assertThat(proposer.propose("+1").join()).isEqualTo(++pieces);
        }
        for (Raft<String, Long, Stock> member : cluster.members) {
            assertThat(member.read(Stock::pieces).join()).isEqualTo(pieces);
            assertThat(member.stopped()).isNotDone();
        }
    }

    @Test
    void nullIsAResultLikeAnyOther() {
        for (Proposer<String, Long> proposer : proposers()) {
            proposer.propose("+1").join();
            assertThat(proposer.propose("clear").join()).isNull();
        }
    }

    @Test
    void aRefusalAndANullOfASessionAreRemembered() {
        Raft<String, Long, Stock> follower = cluster.follower();
        ClientSession<String, Long> refused = follower.openSession().join();
        refusal(refused, "-1");
        ClientSession<String, Long> cleared = follower.openSession().join();
        assertThat(cleared.propose("clear").join()).isNull();
        // The same numbers again, as after a restart of the client.
        Raft<String, Long, Stock> leader = cluster.leader();
        assertThat(refusal(leader.session(refused.id(), 1), "-1"))
                .hasMessageContaining("refused the command, once, at ");
        refusal(follower.session(refused.id(), 1), "-1");
        assertThat(leader.session(cleared.id(), 1).propose("clear").join()).isNull();
    }

    @Test
    void aCommandKnowsItsEntryAndIsReadByItsIndex() {
        long before = System.currentTimeMillis();
        Raft<String, Long, Stock> follower = cluster.follower();
        Applied<Long> applied = follower.proposeWithIndex("+3").join();
        assertThat(applied.result()).isEqualTo(3);
        for (Raft<String, Long, Stock> member : cluster.members) {
            EntryInfo entry =
                    member.readAt(applied.index(), stock -> stock.last).join();
            assertThat(entry.index()).isEqualTo(applied.index());
            assertThat(entry.time().orElseThrow())
                    .isBetween(Instant.ofEpochMilli(before), Instant.ofEpochMilli(System.currentTimeMillis()));
        }
        follower.awaitAppliedEverywhere(applied.index()).join();
        for (Raft<String, Long, Stock> member : cluster.members) {
            assertThat(member.read(Consistency.STALE, Stock::pieces).join()).isEqualTo(3);
        }
    }
}

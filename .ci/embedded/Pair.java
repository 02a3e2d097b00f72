import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.TlsFiles;
import dev.coracle.ValueStateMachine;
import java.nio.file.Path;

/** Runs two members that need only the core, first without TLS and then with it. */
public final class Pair extends ValueStateMachine<Long, Long, Long> {
    public Pair() {
        super(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
    }

    public static void main(String[] arguments) throws Exception {
        count(null);
        count(TlsFiles.of(Path.of("member.pem"), Path.of("member.key"), Path.of("member.pem")));
        System.out.println("both members count");
    }

    private static void count(TlsFiles tls) throws Exception {
        try (var first = member(tls).start();
                var second = member(tls).join(first.raftAddress()).start()) {
            if (first.propose(40L).join() != 40 || second.propose(2L).join() != 42) {
                throw new AssertionError("the sum is wrong");
            }
        }
    }

    private static RaftBuilder<Long, Long, Pair> member(TlsFiles tls) {
        var builder = Raft.builder(new Pair(), Codec.int64(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .inMemory();
        return tls == null ? builder : builder.tls(tls.server(), tls.channel());
    }
}

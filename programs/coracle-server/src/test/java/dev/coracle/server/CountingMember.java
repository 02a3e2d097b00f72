package dev.coracle.server;

import dev.coracle.Codec;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.TlsFiles;
import dev.coracle.ValueStateMachine;
import dev.coracle.codec.Dialect;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A member that adds the numbers on its standard input to a replicated sum, and prints each result. It uses only the API
 * that the newest release also has.
 */
public final class CountingMember extends ValueStateMachine<Long, Long, Long> {
    static final String PASSWORD = "only a test";

    public CountingMember() {
        super(0L, Codec.int64(), (sum, number) -> new Next<>(sum + number, sum + number));
    }

    /** The arguments have the form {@code name=value}. A failure to start is printed instead of {@code ready}. */
    public static void main(String[] arguments) throws Exception {
        RaftBuilder<Long, Long, CountingMember> builder = Raft.builder(
                        new CountingMember(), Codec.int64(), Codec.int64())
                .segmentBytes(1 << 20)
                .requestTimeout(Duration.ofSeconds(60));
        for (String argument : arguments) {
            String[] setting = argument.split("=", 2);
            switch (setting[0]) {
                case "address" -> builder.raftAddress(setting[1]);
                case "data" -> builder.dataDirectory(Path.of(setting[1]));
                case "dialect" -> builder.dialect(Dialect.valueOf(setting[1]));
                case "join" -> builder.join(setting[1]);
                case "timeout" -> builder.requestTimeout(Duration.parse(setting[1]));
                default -> {
                    Path keys = Path.of(setting[1]);
                    builder.tls(TlsFiles.builder(keys)
                            .certificate(keys, keys)
                            .password(PASSWORD)
                            .read());
                }
            }
        }
        try (Raft<Long, Long, CountingMember> raft = builder.start()) {
            System.out.println("> ready");
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                // A read waits for a leader, so that no election leaves the command's outcome unknown.
                raft.read(CountingMember::value).join();
                System.out.println("> " + raft.propose(Long.parseLong(line)).join());
            }
        } catch (StartException | IllegalArgumentException e) {
            System.out.println("> " + e.getMessage());
        }
    }
}

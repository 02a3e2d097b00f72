package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchmarkCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --rounds=0          | --rounds: 0 must be from 1 to 100; more rounds
            --in-flight=1,4097  | --in-flight: 4097 must be from 1 to 4096; some of the contestants
            --size=8193         | --size: 8193 must be from 1 to 8192; so that
            --size=401          | --size: 401 must be at most 400 for microraft, whose store fails with more; name
            --seconds=0         | --seconds: 0 must be from 1 to 3600; use --rounds
            --warm-seconds=3601 | --warm-seconds: 3601 must be from 0 to 3600; 15 have
            --warm=-1           | --warm: -1 must be from 0 to 10000000; 100000 have
            --only=coracle,oar  | Invalid value for option '--only' (NAME): 'oar' must be one of coracle, jraft,
            --turns=0           | --turns: 0 must be from 1 to 100; more turns
            --rate=5,0          | --rate: 0 must be from 1 to 1000000; one thread
            --callers=any       | Invalid value for option '--callers' (PLACE): 'any' must be one of leader, follower, all, client
            --aeron-idle=nap    | Invalid value for option '--aeron-idle': 'nap' must be one of yield, backoff, sleep, spin
            """)
    void anOptionBeyondItsRangeIsRefusedByNameValueRuleAndAdvice(String argument, String message) {
        assertThat(run(argument)).isEqualTo(2);
        assertThat(err.toString()).startsWith(message);
        assertThat(out.toString()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --turns=5                      | --turns: 5 must be left out for ratis, which steps down
            store --turns=0                | --turns, --seconds and --warm-seconds must be at least 1
            groups --seconds=0             | --turns, --seconds and --warm-seconds must be at least 1
            distance --round-trip=0        | --round-trip: 0 must be from 1 to 200
            distance --sync=101            | --sync: 101 must be from 1 to 100
            distance --rate=0              | --rate: 0 must be from 1 to 10000
            entities --accounts=0          | --accounts: 0 must be from 1 to 1000000
            entities --postgres=missing    | --postgres: missing must name a folder with initdb
            spring --postgres=missing      | --postgres: missing must name a folder with initdb
            spring --jars=missing          | --jars: missing must name a directory with Coracle's jars
            spring --wrk=/missing/wrk      | --wrk: cannot run /missing/wrk; install wrk
            --processes --callers=all      | --callers: all must be leader, follower or client with --processes or --failover
            --failover --callers=leader    | --callers: leader must be follower or client with --failover; callers
            --failover --in-flight=1,64    | --in-flight: 1,64 must be left out with --failover, which
            --failover --warm-seconds=1,2  | --warm-seconds: 1,2 must be one number with --failover; a cluster
            --only=aeron --callers=leader  | --only: aeron must name a contestant that has such callers, requests and loads: for aeron,
            """)
    void optionsThatDoNotFitEachOtherAreRefused(String arguments, String message) {
        assertThat(run(arguments.split(" ", -1))).isEqualTo(2);
        assertThat(err.toString()).startsWith(message);
    }

    @Test
    void aFolderThatIsNotThereIsRefused(@TempDir Path folder) {
        Path missing = folder.resolve("missing");

        assertThat(run("--dir=" + missing)).isEqualTo(2);
        assertThat(err.toString())
                .startsWith("--dir: " + missing + " must be a folder in which you may write; create it");
    }

    private int run(String... arguments) {
        return BenchmarkCommand.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
    }
}

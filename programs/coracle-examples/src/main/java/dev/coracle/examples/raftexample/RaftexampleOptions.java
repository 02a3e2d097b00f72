package dev.coracle.examples.raftexample;

import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.DirectoryConverter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/**
 * The command-line flags of raftexample. They include the flags of the original Go program, and additional flags that
 * choose between the Go program's unsafe behavior and a safe alternative.
 */
final class RaftexampleOptions {
    /** The options for when the server acknowledges a write to its client. */
    enum Ack {
        APPLIED,
        PROPOSED
    }

    /** The consistency level of reads. */
    enum Read {
        LINEARIZABLE,
        LOCAL
    }

    @Option(
            names = {"--cluster", "-cluster"},
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:9021",
            description = "the members' peer URLs; the first belongs to node 1, and so on. Default ${DEFAULT-VALUE}")
    List<String> peers = List.of();

    @Option(
            names = {"--id", "-id"},
            defaultValue = "1",
            description = "this node's ID. Default ${DEFAULT-VALUE}")
    long id;

    @Option(
            names = {"--port", "-port"},
            defaultValue = "9121",
            description = "the port of the key-value API, on the host of this node's URL. Default ${DEFAULT-VALUE}")
    int port;

    @Option(
            names = "--insecure",
            arity = "0..1",
            fallbackValue = "true",
            defaultValue = "${env:CORACLE_INSECURE:-false}",
            paramLabel = "BOOL",
            description = "allow a URL beyond loopback, and serve the key-value API on all interfaces as the Go program"
                    + " does. Anyone who can reach the ports can read and change all data")
    boolean insecure;

    @Option(
            names = {"--join", "-join"},
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            description = "wait to be added to an existing cluster")
    boolean join;

    @Option(
            names = "--ack",
            paramLabel = "WHEN",
            defaultValue = "applied",
            converter = AckConverter.class,
            description =
                    "when a write is acknowledged: applied, or proposed as the Go program does. Default ${DEFAULT-VALUE}")
    Ack ack = Ack.APPLIED;

    @Option(
            names = "--read",
            paramLabel = "WHAT",
            defaultValue = "linearizable",
            converter = ReadConverter.class,
            description = "what a read sees: linearizable, or local as in the Go program. Default ${DEFAULT-VALUE}")
    Read read = Read.LINEARIZABLE;

    @Option(
            names = "--unchecked",
            description = "accept input that breaks Go nodes, as the Go program does: invalid UTF-8 and invalid URLs")
    boolean unchecked;

    @Option(names = "--require-data", description = "refuse to start without an existing log")
    boolean requireData;

    @Option(
            names = "--timeout",
            defaultValue = "5s",
            converter = DurationConverter.class,
            description = "the request timeout. Default ${DEFAULT-VALUE}")
    Duration timeout = Duration.ofSeconds(5);

    @Option(
            names = "--directory",
            defaultValue = ".",
            converter = DirectoryConverter.class,
            description = "where the data directories are. Default: the current directory")
    Path directory = Path.of(".");

    /** Returns the host and port of this node's URL. */
    HostPort peerAddress() {
        return HostPort.parse(peers.get((int) id - 1).replaceFirst("^.*://", ""), "--cluster:");
    }

    static final class AckConverter implements ITypeConverter<Ack> {
        @Override
        public Ack convert(String value) {
            return Ack.valueOf(value.toUpperCase(Locale.ROOT));
        }
    }

    static final class ReadConverter implements ITypeConverter<Read> {
        @Override
        public Read convert(String value) {
            return Read.valueOf(value.toUpperCase(Locale.ROOT));
        }
    }
}

package dev.coracle.examples.bank;

import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.effects.Event;
import dev.coracle.effects.Publisher;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;

/**
 * One host of the bank. It appends each balance change to a file, and runs until its standard input is closed.
 *
 * @deprecated the demo uses {@link dev.coracle.examples.ledger.LedgerHost}
 */
@Deprecated
public final class BankHost {
    static final int SHARDS = 8;

    private BankHost() {}

    /** Returns the file to which all hosts append the accounts' balance changes. */
    static Path statement(Path dataDirectory) {
        return dataDirectory.resolveSibling("bookings.txt");
    }

    /** Configures a host to run the account shards, and to append their balance changes to a file. */
    public static RaftHostBuilder declare(RaftHostBuilder host, Path statement) {
        return host.shards(Accounts.SHARDS.name(), Accounts.TYPE, SHARDS)
                .publisher(Accounts.BOOKINGS, Publisher.blocking(events -> append(events, statement)));
    }

    /** Runs a host. The arguments are the data directory, this host's address, and the addresses of all three hosts. */
    public static void main(String[] arguments) throws StartException, StorageException, IOException {
        Path directory = Path.of(arguments[0]);
        RaftHostBuilder builder = RaftHost.builder()
                .dataDirectory(directory)
                .raftAddress(arguments[1])
                .founders(Arrays.copyOfRange(arguments, 2, arguments.length));
        RaftHost host = declare(builder, statement(directory)).start();
        try (host) {
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /**
     * Appends bookings to the file. Each line is written in one call, so that the lines of several processes do not
     * interleave.
     */
    private static void append(List<Event<Accounts.Booked>> events, Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (Event<Accounts.Booked> event : events) {
                Accounts.Booked booked = event.value();
                String line = event.id() + " " + booked.account() + " " + booked.number() + " " + booked.cents() + "\n";
                out.write(line.getBytes(StandardCharsets.UTF_8));
            }
        }
    }
}

package dev.coracle.examples.ledger;

import dev.coracle.GroupType;
import dev.coracle.RaftHost;
import dev.coracle.RaftHostBuilder;
import dev.coracle.StartException;
import dev.coracle.effects.Publisher;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.UnaryOperator;

/** The main class of one host process of the bank demo. The process runs until its standard input is closed. */
public final class LedgerHost {
    /**
     * The system property that sets the transfer fee in cents. Changing it simulates deploying a release with different
     * business logic.
     */
    public static final String FEE_PROPERTY = "bank.fee";

    /** The number of shards. */
    public static final int SHARDS = 3;

    private LedgerHost() {}

    /** Returns the file of published balance changes, which is next to the hosts' data directories. */
    public static Path statement(Path dataDirectory) {
        return dataDirectory.resolveSibling("bookings.txt");
    }

    /**
     * Configures a host to run the account shards. The host appends the accounts' balance changes (bookings) to the
     * file {@code statement}. The {@code settings} function can customize the shards' group type.
     */
    public static RaftHostBuilder declare(
            RaftHostBuilder host, UnaryOperator<GroupType<?, ?, ?>> settings, Path statement) {
        return host.shards(Account.TYPE.name(), settings.apply(Account.TYPE.groupType()), SHARDS)
                .publisher(Account.BOOKED, Publisher.blocking(new BankStatementFile(statement)::append));
    }

    /** Runs a host. The arguments are the data directory, this host's address, and the addresses of all three hosts. */
    public static void main(String[] arguments) throws StartException, StorageException, IOException {
        Path directory = Path.of(arguments[0]);
        RaftHostBuilder builder = RaftHost.builder()
                .dataDirectory(directory)
                .raftAddress(arguments[1])
                .founders(Arrays.copyOfRange(arguments, 2, arguments.length));
        RaftHost host =
                declare(builder, UnaryOperator.identity(), statement(directory)).start();
        try (host) {
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}

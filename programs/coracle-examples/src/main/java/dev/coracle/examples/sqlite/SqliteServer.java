package dev.coracle.examples.sqlite;

import dev.coracle.Raft;
import dev.coracle.StopReason;
import java.nio.file.Path;
import java.util.Arrays;

/** Runs one member of a replicated SQLite database, until the process is told to end. */
public final class SqliteServer {
    private SqliteServer() {}

    /** The arguments are the data directory, this member's address, and the addresses of all initial members. */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length < 2) {
            System.err.println("usage: SqliteServer DIRECTORY ADDRESS [FOUNDER...]");
            System.exit(2);
        }
        var builder = Raft.builder(new SqliteStateMachine(), Sql.REQUESTS, Sql.RESULTS)
                .commandCheck(Sql::checkCommand)
                .applicationVersion(Sql.VERSION)
                .commandVersion(Sql::commandVersion)
                .dataDirectory(Path.of(arguments[0]))
                .raftAddress(arguments[1]);
        if (arguments.length > 2) {
            builder.founders(Arrays.copyOfRange(arguments, 2, arguments.length));
        }
        var raft = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(raft::close));
        if (raft.stopped().join().kind() == StopReason.Kind.FAILED) {
            System.exit(1);
        }
    }
}

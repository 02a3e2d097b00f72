package dev.coracle.server;

import dev.coracle.Inspector;
import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.metrics.StatusPage;
import dev.coracle.node.StorageException;
import dev.coracle.server.internal.member.MemberProcess;
import dev.coracle.server.internal.memstore.MapCommand;
import dev.coracle.server.internal.memstore.MapStateMachine;
import dev.coracle.server.internal.memstore.MemstoreHttpRoutes;
import dev.coracle.server.internal.memstore.MemstoreOptions;
import dev.coracle.server.internal.settings.ConfigException;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.SettingsFile;
import dev.coracle.server.internal.web.MemberMeters;
import dev.coracle.server.internal.web.WebApi;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code memstore} command, which runs one member of a replicated map from numbers to strings. It corresponds to
 * the memstore example programs of raftify, a Raft framework for Rust.
 *
 * <p>The command prints one line to standard output when it starts accepting requests. It exits with status 0 after a
 * termination signal, or when the member has left or been removed from its cluster. On a failure it prints one line to
 * standard error and exits with status 1.
 */
@Command(
        name = "memstore",
        preprocessor = SettingsFile.class,
        customSynopsis = MemberProcess.SYNOPSIS,
        header = "Runs a member of an example map with a web API.",
        description = {"", MemberProcess.STARTS, "", MemberProcess.SOURCES},
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {MemberProcess.ENDED, MemberProcess.FAILED, MemberProcess.WRONG_ARGUMENTS})
public class MemstoreCommand implements Callable<Integer> {
    /**
     * The prefix of the error message that the command prints if it cannot bind an address. A parent process can look
     * for this prefix, and restart the command with another address.
     */
    public static final String CANNOT_LISTEN = MemberProcess.CANNOT_LISTEN;

    @Mixin
    private MemstoreOptions member;

    @Mixin
    private MemberProcess process;

    private final Consumer<String> logLevels;

    /** Creates the command for a program that cannot change its log levels at runtime. */
    public MemstoreCommand() {
        this(levels -> {
            throw new IllegalArgumentException("log levels: this program does not change them");
        });
    }

    /**
     * Creates the command, whose arguments picocli sets later.
     *
     * @param logLevels sets the log levels from a string in the format of {@code CORACLE_LOG}, and throws an
     *     {@link IllegalArgumentException} for an invalid string
     */
    public MemstoreCommand(Consumer<String> logLevels) {
        this.logLevels = logLevels;
    }

    /** Returns an inspector that decodes the commands in memstore's data directories. */
    public static Inspector<?> inspector() {
        return new Inspector<>(MapCommand.CODEC, Object::toString);
    }

    @Override
    public Integer call() {
        return process.call(this::run);
    }

    private int run(RaftifyConfig config) throws ConfigException, StartException, StorageException, IOException {
        MemberObserver observer = new MemberObserver();
        MapStateMachine store = member.machine();
        RaftBuilder<MapCommand, Boolean, MapStateMachine> builder =
                member.builder(store, config).storageObserver(observer).listener(observer);
        MemstoreHttpRoutes routes = new MemstoreHttpRoutes(member.maxEntryBytes(), process.webRequests());
        try (WebApi web = process.begin(member.isInsecure(), logLevels, routes);
                Raft<MapCommand, Boolean, MapStateMachine> raft = start(builder, web);
                MemberMeters meters = web == null ? null : new MemberMeters(raft, observer, store::registerMetrics)) {
            if (web != null && meters != null) {
                routes.serve(raft);
                web.serve(raft, meters, new StatusPage(raft, observer));
            }
            return process.awaitEnd(raft, web, ", data " + member.directory());
        }
    }

    private static Raft<MapCommand, Boolean, MapStateMachine> start(
            RaftBuilder<MapCommand, Boolean, MapStateMachine> builder, @Nullable WebApi web)
            throws StartException, StorageException {
        if (web != null) {
            web.observeStartup(builder);
        }
        return builder.start();
    }
}

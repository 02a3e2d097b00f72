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
import dev.coracle.server.internal.memstore.MapMachine;
import dev.coracle.server.internal.memstore.MapOptions;
import dev.coracle.server.internal.memstore.MapRoutes;
import dev.coracle.server.internal.settings.ConfigException;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.SettingsFile;
import dev.coracle.server.internal.web.MemberMeters;
import dev.coracle.server.internal.web.WebApi;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The command {@code memstore}: one member of a replicated map from numbers to texts. It is raftify's two memstore programs
 * in one.
 *
 * <p>It prints one line to the standard output when it takes requests, and returns when it was told to end by a signal
 * (0), when it has left its cluster or was removed (0), or when it failed (1, with one line to the standard error).
 */
@Command(
        name = "memstore",
        preprocessor = SettingsFile.class,
        header = "Runs one member of a replicated map from numbers to texts, with a web API.",
        description = {"", MemberProcess.STARTS, "", MemberProcess.SOURCES, ""},
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {MemberProcess.ENDED, MemberProcess.FAILED, MemberProcess.WRONG_ARGUMENTS})
public class MemstoreCommand implements Callable<Integer> {
    /** Begins the line that tells why an address cannot be used; other ones may work. */
    public static final String CANNOT_LISTEN = MemberProcess.CANNOT_LISTEN;

    @Mixin
    private MapOptions member;

    @Mixin
    private MemberProcess process;

    private final Consumer<String> logLevels;

    /** A command that has no arguments yet, in a program whose log levels cannot be changed while it runs. */
    public MemstoreCommand() {
        this(levels -> {
            throw new IllegalArgumentException("log levels: this program does not change them");
        });
    }

    /**
     * A command that has no arguments yet.
     *
     * @param logLevels sets what is logged, in the form of CORACLE_LOG; throws an {@link IllegalArgumentException} if it is
     *     told something else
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
        MapMachine store = member.machine();
        RaftBuilder<MapCommand, Boolean, MapMachine> builder =
                member.builder(store, config).storageObserver(observer).listener(observer);
        MapRoutes routes = new MapRoutes(member.maxEntryBytes(), process.webRequests());
        try (WebApi web = process.begin(logLevels, routes);
                Raft<MapCommand, Boolean, MapMachine> raft = builder.start();
                MemberMeters meters = web == null ? null : new MemberMeters(raft, observer, store::registerMetrics)) {
            if (web != null && meters != null) {
                routes.serve(raft);
                web.serve(raft, meters, new StatusPage(raft, observer));
            }
            return process.awaitEnd(raft, web, ", data " + member.directory());
        }
    }
}

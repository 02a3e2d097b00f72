package dev.coracle.examples.memstore;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.node.StorageException;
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
public final class Memstore implements Callable<Integer> {
    /** Begins the line that tells why an address cannot be used; other ones may work. */
    public static final String CANNOT_LISTEN = "cannot listen: ";

    @Mixin
    private MapOptions member;

    @Mixin
    private MemberProcess process;

    private final Consumer<String> logLevels;

    /** A command that has no arguments yet, in a program whose log levels cannot be changed while it runs. */
    public Memstore() {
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
    public Memstore(Consumer<String> logLevels) {
        this.logLevels = logLevels;
    }

    @Override
    public Integer call() {
        return process.call(this::run);
    }

    private int run(MemstoreConfig config) throws ConfigException, StartException, StorageException, IOException {
        MemberObserver observer = new MemberObserver();
        MapMachine store = member.machine();
        RaftBuilder<MapCommand, Boolean, MapMachine> builder =
                member.builder(store, config).storageObserver(observer).listener(observer);
        try (WebApi web = process.begin(
                        new WebSettings(MemberProcess.MAX_WEB_REQUESTS, member.maxEntryBytes(), logLevels),
                        WebApi::start);
                Raft<MapCommand, Boolean, MapMachine> raft = builder.start()) {
            if (web != null) {
                web.serve(raft, store, observer);
            }
            return process.awaitEnd(raft, web, ", data " + member.directory());
        }
    }
}

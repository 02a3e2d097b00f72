package dev.coracle.examples.memstore;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.examples.Signals;
import dev.coracle.metrics.MemberObserver;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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
        description = {
            "",
            "The first start makes a new cluster of this one member; with --peer-addr it joins the cluster of that"
                    + " member; with --cluster-config it is one of the members that the file lists. Every later start"
                    + " continues from what the data folder holds, whichever of these is given.",
            "",
            "Each option can also be a variable, --data-dir for example CORACLE_DATA_DIR, and a key in the table"
                    + " [memstore] of the file that --config names, such as data_dir. Arguments win over variables, and"
                    + " these over the file.",
            ""
        },
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {
            "0:it left the cluster, was removed, or was ended by SIGTERM, SIGINT or SIGHUP",
            "1:it could not start, or failed later; the standard error says why",
            "2:wrong arguments",
        })
public final class Memstore implements Callable<Integer> {
    /** Begins the line that tells why an address cannot be used; other ones may work. */
    public static final String CANNOT_LISTEN = "cannot listen: ";

    private static final Logger LOGGER = LoggerFactory.getLogger(Memstore.class);
    private static final int MAX_REQUESTS = 256;

    @Option(
            names = "--web-server",
            paramLabel = "HOST:PORT",
            description = "Where the web API listens; default: nowhere.")
    private @Nullable String webAddress;

    @Mixin
    private MemberOptions member;

    @Option(names = "--exit-with-parent", hidden = true, description = "Ends when the standard input does.")
    private boolean exitsWithParent;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // The parser ends when it is set.
    private boolean help;

    @Spec
    private CommandSpec spec;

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
        try {
            return run();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        } catch (StartException e) {
            return failed((e.kind() == StartException.Kind.ADDRESS ? CANNOT_LISTEN : "") + e.getMessage(), e);
        } catch (ConfigException | StorageException e) {
            return failed(e.getMessage(), e);
        } catch (IOException e) {
            return failed(String.valueOf(e.getMessage()), e);
        }
    }

    private int run() throws ConfigException, StartException, StorageException, IOException {
        MemstoreConfig config = settings().config();
        UnusedVariables.check(System.getenv(), spec.commandLine().getParseResult())
                .forEach(LOGGER::warn);
        HostPort webHost = webAddress == null ? null : HostPort.parse("--web-server", webAddress);
        MemberObserver observer = new MemberObserver();
        HashStore store = new HashStore();
        RaftBuilder<MapCommand, Boolean, HashStore> builder =
                member.builder(store, config).storageObserver(observer).listener(observer);

        AtomicBoolean started = new AtomicBoolean();
        CompletableFuture<Void> told = new CompletableFuture<>();
        Runnable stop = () -> {
            told.complete(null);
            if (!started.get()) {
                // A start may wait long for a cluster that does not answer. Nothing is lost: starts survive crashes
                // too.
                System.exit(CommandLine.ExitCode.OK);
            }
        };
        if (exitsWithParent) {
            whenInputEnds(System.in, stop);
        }
        Signals.onStop(stop);
        // The web comes first: a member that has joined and then finds that address taken would be down for its
        // cluster.
        try (WebApi web = startWeb(webHost);
                Raft<MapCommand, Boolean, HashStore> raft = builder.start()) {
            started.set(true);
            String webText = "";
            if (web != null && webHost != null) {
                web.serve(raft, store, observer);
                webText = ", web http://" + new HostPort(webHost.host(), web.port());
            }
            spec.commandLine()
                    .getOut()
                    .println("memstore ready: id " + Long.toUnsignedString(raft.id()) + ", raft " + raft.raftAddress()
                            + webText + ", data " + member.directory());
            CompletableFuture.anyOf(told, raft.stopped()).join();
            return raft.stopped().isDone() ? onStopped(raft.stopped().join()) : CommandLine.ExitCode.OK;
        }
    }

    private SettingsFile settings() {
        return (SettingsFile) spec.preprocessor();
    }

    private @Nullable WebApi startWeb(@Nullable HostPort address) throws IOException {
        try {
            return address == null
                    ? null
                    : WebApi.start(address, new WebSettings(MAX_REQUESTS, member.maxEntryBytes(), logLevels));
        } catch (IOException e) {
            throw new IOException(CANNOT_LISTEN + "--web-server: " + e.getMessage(), e);
        }
    }

    private static void whenInputEnds(InputStream in, Runnable stop) {
        Thread watch = new Thread(
                () -> {
                    try {
                        in.transferTo(OutputStream.nullOutputStream());
                    } catch (IOException e) {
                        LOGGER.debug("The standard input failed, which ends this process as its end does", e);
                    }
                    stop.run();
                },
                "parent-watch");
        watch.setDaemon(true);
        watch.start();
    }

    private int onStopped(StopReason reason) {
        if (reason.kind() == StopReason.Kind.FAILED) {
            return failed(reason.text(), reason.cause());
        }
        spec.commandLine().getOut().println("memstore stopped: " + reason.text());
        return CommandLine.ExitCode.OK;
    }

    private int failed(@Nullable String text, @Nullable Throwable cause) {
        LOGGER.debug("Failed", cause);
        spec.commandLine().getErr().println("memstore: " + settings().withSources(String.valueOf(text)));
        return CommandLine.ExitCode.SOFTWARE;
    }
}

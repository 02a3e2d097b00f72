package dev.coracle.examples.memstore;

import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.examples.Signals;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The life of a process that runs one member: its signals, its web server, what it prints, and its exit status. */
final class MemberProcess {
    static final String STARTS =
            "The first start makes a new cluster of this one member; with --peer-addr it joins the cluster of that"
                    + " member; with --cluster-config it is one of the members that the file lists. Every later start"
                    + " continues from what the data folder holds, whichever of these is given.";
    static final String SOURCES =
            "Each option can also be a variable, --data-dir for example CORACLE_DATA_DIR, and a key in the table"
                    + " [${COMMAND-NAME}] of the file that --config names, such as data_dir. Arguments win over variables, and"
                    + " these over the file.";
    static final String ENDED = "0:it left the cluster, was removed, or was ended by SIGTERM, SIGINT or SIGHUP";
    static final String FAILED = "1:it could not start, or failed later; the standard error says why";
    static final String WRONG_ARGUMENTS = "2:wrong arguments";
    static final int MAX_WEB_REQUESTS = 256;

    private static final Logger LOGGER = LoggerFactory.getLogger(Memstore.class);

    /** Starts a member, and returns the exit status when it has ended. */
    interface Program {
        int run(MemstoreConfig config) throws ConfigException, StartException, StorageException, IOException;
    }

    /** Starts a web server. */
    interface WebStarter {
        WebApi start(HostPort address, WebSettings settings) throws IOException;
    }

    @Option(
            names = "--web-server",
            paramLabel = "HOST:PORT",
            description = "Where the web API listens; default: nowhere.")
    private @Nullable String webAddress;

    @Option(names = "--exit-with-parent", hidden = true, description = "Ends when the standard input does.")
    private boolean exitsWithParent;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // The parser ends when it is set.
    private boolean help;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    private @Nullable HostPort webHost;

    /** Runs the program with the settings of its file, and turns failures into an exit status. */
    int call(Program program) {
        try {
            MemstoreConfig config = settings().config();
            UnusedVariables.check(System.getenv(), spec.commandLine().getParseResult())
                    .forEach(LOGGER::warn);
            webHost = webAddress == null ? null : Addresses.parse("--web-server", webAddress);
            return program.run(config);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        } catch (StartException e) {
            return failed((e.kind() == StartException.Kind.ADDRESS ? Memstore.CANNOT_LISTEN : "") + e.getMessage(), e);
        } catch (ConfigException | StorageException e) {
            return failed(e.getMessage(), e);
        } catch (IOException e) {
            return failed(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Listens for signals, and starts the web server if one is wanted. That comes before the member: one that has joined and
     * then finds the address taken would be down for its cluster.
     */
    @Nullable
    WebApi begin(WebSettings settings, WebStarter starter) throws IOException {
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
        try {
            return webHost == null ? null : starter.start(webHost, settings);
        } catch (IOException e) {
            throw new IOException(Memstore.CANNOT_LISTEN + "--web-server: " + e.getMessage(), e);
        }
    }

    /**
     * Prints that the member takes requests, and waits until it stops or a signal comes.
     *
     * @param details the end of the printed line
     */
    int awaitEnd(Raft<?, ?, ?> raft, @Nullable WebApi web, String details) {
        started.set(true);
        String webText =
                web == null || webHost == null ? "" : ", web http://" + new HostPort(webHost.host(), web.port());
        spec.commandLine()
                .getOut()
                .println(spec.name() + " ready: id " + Long.toUnsignedString(raft.id()) + ", raft " + raft.raftAddress()
                        + webText + details);
        CompletableFuture.anyOf(told, raft.stopped()).join();
        return raft.stopped().isDone() ? onStopped(raft.stopped().join()) : CommandLine.ExitCode.OK;
    }

    private SettingsFile settings() {
        return (SettingsFile) spec.preprocessor();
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
        spec.commandLine().getOut().println(spec.name() + " stopped: " + reason.text());
        return CommandLine.ExitCode.OK;
    }

    private int failed(@Nullable String text, @Nullable Throwable cause) {
        LOGGER.debug("Failed", cause);
        spec.commandLine().getErr().println(spec.name() + ": " + settings().withSources(String.valueOf(text)));
        return CommandLine.ExitCode.SOFTWARE;
    }
}

package dev.coracle.server.internal.member;

import dev.coracle.Raft;
import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.node.StorageException;
import dev.coracle.node.transport.HostPort;
import dev.coracle.server.Signals;
import dev.coracle.server.internal.base.NetworkAddressParser;
import dev.coracle.server.internal.base.ServerLoggers;
import dev.coracle.server.internal.settings.ConfigException;
import dev.coracle.server.internal.settings.RaftifyConfig;
import dev.coracle.server.internal.settings.SettingsFile;
import dev.coracle.server.internal.settings.UnusedEnvironmentVariables;
import dev.coracle.server.internal.web.PendingRequestLimiter;
import dev.coracle.server.internal.web.StateMachineHttpRoutes;
import dev.coracle.server.internal.web.WebApi;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Manages the life cycle of a process that runs one member: its signals, web server, output and exit status. */
public final class MemberProcess {
    public static final String SYNOPSIS = "${COMMAND-FULL-NAME} --raft-address HOST:PORT [OPTIONS]";
    public static final String STARTS =
            "Use --founders to start a cluster, and --join to add a member to it. On loopback, a first start without"
                    + " either bootstraps a cluster with only this member. Later starts continue from the data"
                    + " directory, whichever of these options is given.";
    public static final String SOURCES =
            "Each option can also be an environment variable, such as CORACLE_DATA_DIR for --data-dir,"
                    + " or a key such as data_dir in the table [${COMMAND-NAME}] of the --config file. Arguments"
                    + " override variables, and variables override the file. A SIZE is a number of bytes, or has a"
                    + " unit, as in 256MiB.";
    public static final String ENDED =
            "0:the member left the cluster, was removed, or received SIGTERM, SIGINT or SIGHUP";
    public static final String FAILED = "1:the member failed, or was removed while cut off and needs a restart";
    public static final String WRONG_ARGUMENTS = "2:invalid arguments";

    /**
     * The prefix of the error message for an address that cannot be bound. A parent process may then try another
     * address.
     */
    public static final String CANNOT_LISTEN = "cannot listen: ";

    private static final int MAX_WEB_REQUESTS = 256;

    /** Starts a member, and returns the exit status when it has ended. */
    public interface Program {
        int run(RaftifyConfig config) throws ConfigException, StartException, StorageException, IOException;
    }

    @Option(
            names = "--web-server",
            paramLabel = "HOST:PORT",
            description =
                    "The address of the web API. Beyond loopback, it serves only probes, metrics and a read-only page,"
                            + " unless --insecure is given; default: disabled.")
    private @Nullable String webAddress;

    @Option(names = "--exit-with-parent", hidden = true, description = "Exits when standard input is closed.")
    private boolean exitsWithParent;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    @SuppressWarnings("unused") // Only picocli reads this field.
    private boolean help;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    /** Receives the command's model from picocli. */
    @Spec(Spec.Target.MIXEE)
    void groupOptions(CommandSpec command) {
        MemberOptionGroups.applyTo(command);
    }

    private final PendingRequestLimiter webRequests = new PendingRequestLimiter(MAX_WEB_REQUESTS);
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    private @Nullable HostPort webHost;

    /**
     * Loads the member's configuration, runs {@code program} with it, and returns the exit status. Converts startup
     * failures into an error message and an exit status.
     */
    public int call(Program program) {
        try {
            RaftifyConfig config = settings().config();
            UnusedEnvironmentVariables.check(System.getenv(), spec.commandLine().getParseResult())
                    .forEach(ServerLoggers.MEMBER::warn);
            webHost = webAddress == null ? null : NetworkAddressParser.parse("--web-server", webAddress);
            return program.run(config);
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

    /** Returns the limit on pending requests that all routes of the web server share. */
    public PendingRequestLimiter webRequests() {
        return webRequests;
    }

    /**
     * Installs the signal handlers, and starts the web server if one is configured. Call this method before starting
     * the member. Otherwise the member could join its cluster and then fail because the web address is in use, which
     * would leave the cluster with a member that is down.
     */
    public @Nullable WebApi begin(boolean insecure, Consumer<String> logLevels, StateMachineHttpRoutes routes)
            throws IOException {
        Runnable stop = () -> {
            told.complete(null);
            if (!started.get()) {
                // Exit directly, because startup may wait a long time for an unresponsive cluster. This is safe, since
                // startup tolerates a crash.
                System.exit(CommandLine.ExitCode.OK);
            }
        };
        if (exitsWithParent) {
            whenInputEnds(System.in, stop);
        }
        Signals.onStop(stop);
        try {
            return webHost == null ? null : new WebApi(webHost, insecure, webRequests, logLevels, routes);
        } catch (IOException e) {
            throw new IOException(CANNOT_LISTEN + "--web-server: " + e.getMessage(), e);
        }
    }

    /**
     * Prints that the member accepts requests, and waits until it stops or a signal arrives.
     *
     * @param details the text to append to the printed line
     */
    public int awaitEnd(Raft<?, ?, ?> raft, @Nullable WebApi web, String details) {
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
                        ServerLoggers.MEMBER.debug("Reading standard input failed, so this process exits", e);
                    }
                    stop.run();
                },
                "parent-watch");
        watch.setDaemon(true);
        watch.start();
    }

    private int onStopped(StopReason reason) {
        if (reason.needsRestart()) {
            return failed(reason.text(), reason.cause());
        }
        spec.commandLine().getOut().println(spec.name() + " stopped: " + reason.text());
        return CommandLine.ExitCode.OK;
    }

    private int failed(@Nullable String text, @Nullable Throwable cause) {
        ServerLoggers.MEMBER.debug("Failed", cause);
        spec.commandLine().getErr().println(spec.name() + ": " + settings().withSources(String.valueOf(text)));
        return CommandLine.ExitCode.SOFTWARE;
    }
}

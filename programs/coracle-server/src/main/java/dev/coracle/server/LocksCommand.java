package dev.coracle.server;

import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.commands.internal.RaftClientOptions;
import dev.coracle.server.internal.store.LockReport;
import dev.coracle.store.Contender;
import dev.coracle.store.LockDirectory;
import dev.coracle.store.LockState;
import dev.coracle.store.Store;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code locks} command, which gives operators access to a store's {@link LockDirectory}. */
@Command(
        name = "locks",
        header = "Lists the holders and waiters of a store's locks, or frees a lock.",
        description = {
            "",
            "It lists locks, elections, read-write locks, semaphores and ShedLock's locks.",
            "",
            "  coracle locks --at HOST:PORT",
            "  coracle locks billing --free 17 --at HOST:PORT",
            "",
            "The next waiter gets a freed lock immediately, and the old holder notices within half its"
                    + " lease's TTL. Meanwhile only the fencing token protects the resource. If members check"
                    + " roles, --free and --revoke need coracle:administrator.",
            ""
        },
        preprocessor = OptionsFromEnvironment.class,
        exitCodeListHeading = "%nExit status:%n",
        exitCodeList = {"0:success", "1:the command failed", "2:invalid arguments"})
public final class LocksCommand implements Callable<Integer> {
    private static final int LOCKS_PER_PAGE = 1000;

    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "One lock (default: all).")
    private @Nullable String name;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Lists only the locks whose names have this prefix.")
    private String prefix = "";

    @Option(names = "--limit", paramLabel = "N", description = "The maximum number of locks (default: 1000).")
    private int limit = 1000;

    @Option(names = "--json", description = "Prints the list as a JSON object.")
    private boolean json;

    @Option(
            names = "--free",
            paramLabel = "TOKEN",
            description = "Releases the hold on NAME that has this fencing token.")
    private @Nullable Long token;

    @Option(
            names = "--revoke",
            paramLabel = "LEASE",
            description = "Revokes the lease with this hexadecimal ID, with all its locks and keys.")
    private @Nullable String lease;

    @Mixin
    @SuppressWarnings("UnusedVariable") // Only picocli reads this field.
    private HelpOption help;

    @Mixin
    private RaftClientOptions client;

    /** Creates the command, whose arguments picocli sets later. */
    public LocksCommand() {}

    @Override
    public Integer call() {
        require(limit > 0, "--limit: " + limit + " must be greater than 0");
        require(token == null || name != null, "--free needs the lock's NAME, as in: locks billing --free " + token);
        require(name == null || prefix.isEmpty(), "NAME and --prefix are mutually exclusive: give one");
        require(lease == null || name == null, "--revoke ends a lease with all its locks: omit NAME");
        require(
                lease == null || lease.matches("\\p{XDigit}{1,16}"),
                "--revoke: the lease must be 1 to 16 hexadecimal digits, as it is listed");
        try (Store store = Store.builder().connect(client.settings())) {
            if (lease != null) {
                return revoke(store.locks(), lease);
            }
            return token != null ? free(store.locks(), Objects.requireNonNull(name), token) : list(store.locks());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(), String.valueOf(e.getMessage()).replaceFirst("^addresses: ", "--at: "), e);
        } catch (CompletionException e) {
            return fail(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        } catch (IOException e) {
            return fail(String.valueOf(e.getMessage()));
        }
    }

    private void require(boolean holds, String rule) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), rule);
        }
    }

    private int list(LockDirectory directory) throws IOException {
        List<LockState> locks = new ArrayList<>();
        String cursor = "";
        if (name != null) {
            locks.addAll(directory.find(name).join());
            cursor = null;
        }
        while (cursor != null && locks.size() < limit) {
            LockDirectory.Page page = directory
                    .list(prefix, cursor, Math.min(LOCKS_PER_PAGE, limit - locks.size()))
                    .join();
            locks.addAll(page.locks());
            cursor = page.next();
        }
        if (json) {
            out().println(LockReport.json(locks, cursor != null));
        } else if (locks.isEmpty()) {
            out().println(
                            name == null
                                    ? "No lock is held."
                                    : LockReport.text(name) + " is free."
                                            + (name.equals("list") ? " To list all locks, omit the name." : ""));
        } else {
            LockReport.table(locks, Instant.now()).forEach(out()::println);
        }
        if (cursor != null) {
            note("there may be more than these " + limit + " locks; raise --limit, or give --prefix");
        }
        return ExitCode.OK;
    }

    private int free(LockDirectory directory, String lock, long meant) {
        Optional<Contender> freed = directory.free(lock, meant).join();
        if (freed.isEmpty()) {
            return fail("nothing was changed: nobody holds " + LockReport.text(lock) + " with token " + meant
                    + "; list it again to see who holds it now");
        }
        Contender holder = freed.get();
        String leaseId = Long.toHexString(holder.lease());
        out().println("Freed " + LockReport.text(lock) + ", which "
                + (holder.process() == null ? "the lease " + leaseId : LockReport.text(holder.process()))
                + " held with token " + meant + ". Until that holder notices, only the token protects the resource.");
        holder.warning().ifPresent(warning -> note("warning: " + warning));
        if (holder.origin() == Contender.Origin.UNKNOWN && holder.lease() != 0) {
            note("to revoke it, run " + spec.qualifiedName() + " --revoke " + leaseId
                    + " with the same --at and TLS options");
        }
        return ExitCode.OK;
    }

    private int revoke(LockDirectory directory, String id) {
        directory.revoke(Long.parseUnsignedLong(id, 16)).join();
        out().println("Revoked the lease " + id + ". Its process notices at its next renewal.");
        return ExitCode.OK;
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private void note(String text) {
        spec.commandLine().getErr().println(spec.root().name() + ": " + text);
    }

    private int fail(String text) {
        note(text);
        return ExitCode.SOFTWARE;
    }
}

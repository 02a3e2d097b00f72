package dev.coracle.testkit.internal.check;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.internal.base.MemberFilePaths;
import dev.coracle.testkit.internal.base.ViolationSink;
import dev.coracle.testkit.internal.world.SimulatedMachine;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an operator who configures members to skip a command that throws in the state machine's {@code apply}. Once
 * such a command has stopped a member, members that start later are told to skip the command's log entry. This class
 * also checks that a skipped command is not applied after all ({@link Invariant#SKIPPED_ONCE}).
 */
public final class PoisonCommandSkipper {
    private static final Pattern ADVICE = Pattern.compile("skipEntry set to \"(\\p{XDigit}+):(\\d+)\"");

    private static final Pattern REQUEST = Pattern.compile("bad request (\\d+)");

    /**
     * The exception that a state machine's {@code apply} throws on purpose, when it gets a command that was injected by
     * {@link Fault#THROWING_COMMAND}.
     */
    public static final class BadCommandException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final int request;
        private final long index;

        public BadCommandException(int request, long index) {
            super("bad request " + request);
            this.request = request;
            this.index = index;
        }
    }

    private final ViolationSink violations;
    /**
     * The commands that have thrown in {@code apply}, and that members must therefore skip. The key is the number by
     * which the simulation identifies the client's request. The value is the command's log index.
     */
    private final Map<Integer, Long> indexes = new TreeMap<>();
    /** For each host, the log indexes that its member was configured to skip when it last started. */
    private final Map<SimulatedMachine, List<Long>> given = new HashMap<>();

    private String clusterId = "";

    public PoisonCommandSkipper(ViolationSink violations) {
        this.violations = violations;
    }

    public boolean isEmpty() {
        return indexes.isEmpty();
    }

    /**
     * Configures a starting member to skip the log entries whose commands are known to throw. Nothing is skipped if the
     * member's data directory does not contain the cluster's ID yet. A member with such a directory may therefore stop
     * at one of those entries, and skips it only after a restart.
     */
    public void configure(SimulatedMachine host, Consumer<String> skipEntry) {
        byte[] file = host.disk().durableBytes(MemberFilePaths.DIRECTORY.resolve("cluster"), 0, Integer.MAX_VALUE);
        boolean sameCluster =
                file != null && new String(file, StandardCharsets.UTF_8).contains("cluster-id=" + clusterId + "\n");
        give(host, sameCluster ? List.copyOf(indexes.values()) : List.of(), skipEntry);
    }

    /**
     * Configures a starting multi-group host to skip the log entries whose commands are known to throw. Unlike
     * {@code configure}, this method does not check which cluster the data directory belongs to, because a host's
     * directory does not record the group's cluster ID.
     */
    public void configureHost(SimulatedMachine host, Consumer<String> skipEntry) {
        give(host, List.copyOf(indexes.values()), skipEntry);
    }

    private void give(SimulatedMachine host, List<Long> skipped, Consumer<String> skipEntry) {
        skipped.forEach(index -> skipEntry.accept(clusterId + ":" + index));
        given.put(host, skipped);
    }

    /**
     * Handles a member that has stopped or failed to start. Returns true if the cause was a command that threw in
     * {@code apply}. In that case, also remembers the command's log index, so that members skip it from their next
     * start on.
     */
    public boolean onStop(SimulatedMachine host, String text, @Nullable Throwable cause) {
        if (!(cause instanceof BadCommandException bad)) {
            return false;
        }
        Matcher advice = ADVICE.matcher(text);
        if (!advice.find() || Long.parseLong(advice.group(2)) != bad.index) {
            violations.report(Invariant.SKIPPED_ONCE, "the stop does not name entry " + bad.index + ": " + text);
        } else if (indexes.getOrDefault(bad.request, bad.index) != bad.index
                || given.getOrDefault(host, List.of()).contains(bad.index)) {
            violations.report(
                    Invariant.SKIPPED_ONCE, "the skipped request " + bad.request + " is applied at " + bad.index);
        } else {
            clusterId = advice.group(1);
            indexes.put(bad.request, bad.index);
        }
        return true;
    }

    /**
     * Handles the error message of a stopped replica. Returns true if applying a command threw, and the host was not
     * yet configured to skip that command. The host then skips it from its next start on.
     */
    public boolean onProblem(SimulatedMachine host, String text) {
        Matcher advice = ADVICE.matcher(text);
        Matcher request = REQUEST.matcher(text);
        return advice.find()
                && request.find()
                && onStop(
                        host,
                        text,
                        new BadCommandException(Integer.parseInt(request.group(1)), Long.parseLong(advice.group(2))));
    }
}

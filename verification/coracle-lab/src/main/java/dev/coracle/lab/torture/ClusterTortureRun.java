package dev.coracle.lab.torture;

import com.fasterxml.jackson.databind.JsonNode;
import dev.coracle.cli.Main;
import dev.coracle.examples.ChildJvmCommandBuilder;
import dev.coracle.examples.demo.MemstoreHttpClient;
import dev.coracle.examples.demo.MemstoreProcess;
import dev.coracle.lab.torture.ExternalCommandRunner.ShellException;
import dev.coracle.lab.torture.FaultSchedule.Step;
import dev.coracle.lab.torture.RequestHistoryRecorder.OnceWrite;
import dev.coracle.node.transport.HostPort;
import dev.coracle.testkit.history.KeyValueMap;
import dev.coracle.testkit.history.LinearizabilityChecker;
import dev.coracle.testkit.history.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A torture run against real member processes. It starts the members, injects faults, lets the cluster recover, and
 * checks the results.
 */
final class ClusterTortureRun implements TortureRun {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CALM_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration MAX_OVERTIME = Duration.ofMinutes(3);
    private static final int READ_ATTEMPTS = 10;
    private static final int MIN_WRITES_PER_MINUTE = 100;
    private static final int SHOWN = 5;
    private static final int PORT_ATTEMPTS = 5;
    private static final int RAFT_PORT = 60_061;
    private static final int WEB_PORT = 8_001;
    private static final Duration PROGRESS = Duration.ofSeconds(10);
    /**
     * Command-line options that give the members small log segments, and make them keep few log entries after a
     * snapshot. As a result, a run includes log compactions and snapshot transfers.
     */
    private static final List<String> OPTIONS =
            List.of("--segment-bytes", "262144", "--snapshot-entries", "1000", "--catch-up-entries", "100");
    /**
     * Command-line options that make the members take snapshots very frequently. A member that is down then needs a
     * snapshot within seconds, and faults often hit a snapshot in progress.
     */
    private static final List<String> FREQUENT_OPTIONS = List.of(
            "--segment-bytes",
            "262144",
            "--snapshot-entries",
            "300",
            "--catch-up-entries",
            String.valueOf(RollingUpgradeRunner.CATCH_UP_ENTRIES));

    private final Options options;
    private final Consumer<String> out;
    private final MemstoreHttpClient web = new MemstoreHttpClient(MemstoreHttpClient.PATIENT);
    /** The members under test. The shutdown hook also reads this list. */
    private final List<ClusterMemberProcess> members = new CopyOnWriteArrayList<>();

    private final List<Check> checks = new ArrayList<>();
    /**
     * The parts of the run that apply only to multi-group hosts, or null if the members are standalone key-value
     * servers (memstore).
     */
    private final @Nullable MultiGroupTortureSupport hosts;

    /**
     * The settings of a torture run.
     *
     * @param time how long faults are injected at least
     * @param nodes the number of members, from 3 to 5
     * @param faults the faults to inject; empty for all available faults
     * @param isLying whether syncs report success without writing anything to disk
     * @param isOnDisk whether the state machines use RocksDB
     * @param isOfHosts whether the members are multi-group hosts with shards
     * @param hasMoves whether each shard has three replicas, which are moved between hosts during the run
     * @param hasEntities whether the shards hold entities
     * @param older the jar of an older version, which all members run first and are upgraded from; null for no upgrade
     * @param folder the directory for all files of the run
     * @param mainClass the main class that accepts {@code memstore} as its first argument
     * @param confined null if this process runs in private Linux namespaces; otherwise the reason why it does not
     */
    record Options(
            Duration time,
            int nodes,
            long seed,
            Set<FaultType> faults,
            boolean isLying,
            boolean isOnDisk,
            boolean isOfHosts,
            boolean hasMoves,
            boolean hasEntities,
            @Nullable Path older,
            Path folder,
            String mainClass,
            @Nullable String confined) {}

    /** The result of one check: the property that was checked, whether it held, and the details. */
    record Check(String what, boolean held, String found) {
        /**
         * Creates the result of a check that examined {@code cases} cases. A check with no cases fails, because it
         * proves nothing.
         */
        static Check of(String what, long cases, String unit, List<String> violations) {
            if (violations.isEmpty()) {
                return new Check(what, cases > 0, String.format(Locale.ROOT, "%,d %s", cases, unit));
            }
            List<String> first = violations.subList(0, Math.min(SHOWN, violations.size()));
            return new Check(what, false, violations.size() + " times not: " + String.join("; ", first));
        }

        /**
         * Checks that enough writes were acknowledged. A run that was starved of CPU time proves too little, even if
         * all other checks pass.
         */
        static Check ofLoad(long acknowledged, Duration time) {
            long least = Math.max(1, MIN_WRITES_PER_MINUTE * time.toSeconds() / 60);
            return new Check(
                    "enough writes were acknowledged",
                    acknowledged >= least,
                    String.format(Locale.ROOT, "%,d, and %,d are required", acknowledged, least));
        }

        /** Formats this result as a line of the report. */
        String line() {
            return String.format(Locale.ROOT, "  %-44s %s   %s", what, held ? "ok" : "FAILED", found);
        }
    }

    /** Signals that a requested fault is not available on this machine. */
    static final class NotHereException extends Exception {
        private static final long serialVersionUID = 1L;

        NotHereException(String message) {
            super(message);
        }
    }

    ClusterTortureRun(Options options, Consumer<String> out) {
        this.options = options;
        this.out = out;
        hosts = options.isOfHosts ? new MultiGroupTortureSupport(options, members) : null;
    }

    @Override
    public void kill() {
        members.forEach(member -> member.process().kill());
    }

    @Override
    public List<Check> run() throws IOException, ShellException, InterruptedException, NotHereException {
        // An upgrade test adds a member during the run, so size the environment for one more member.
        int most = options.older == null ? options.nodes : options.nodes + 1;
        TortureEnvironment lab = TortureEnvironment.build(options.folder, most, options.confined, options.isLying);
        try (hosts) {
            Set<FaultType> faults = options.older == null ? choose(lab) : Set.of();
            startMembers(lab);
            torture(lab, faults);
        } finally {
            // Clear the interrupt so that the cleanup can run. A second interrupt aborts the cleanup too.
            boolean wasInterrupted = Thread.interrupted();
            members.forEach(ClusterMemberProcess::kill);
            lab.close();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return checks;
    }

    private Set<FaultType> choose(TortureEnvironment lab) throws NotHereException {
        say("  %-10s %-4s %s", "fault", "here", "how, or why not");
        Set<FaultType> possible = EnumSet.allOf(FaultType.class);
        possible.removeIf(fault -> fault.needsHosts() && hosts == null);
        for (FaultType fault : possible) {
            TortureEnvironment.Means means = Objects.requireNonNull(lab.means().get(fault), fault.name());
            say("  %-10s %-4s %s", fault, means.isThere() ? "yes" : "no", means.text());
            if (options.faults.contains(fault) && !means.isThere()) {
                throw new NotHereException("there is no " + fault + " here: " + means.text());
            }
        }
        if (options.isLying && !lab.faults().contains(FaultType.EIO)) {
            throw new NotHereException("a disk that lies needs strace: "
                    + Objects.requireNonNull(lab.means().get(FaultType.EIO)).text());
        }
        possible.retainAll(lab.faults());
        return options.faults.isEmpty() ? possible : options.faults;
    }

    // ---- the members

    private void startMembers(TortureEnvironment lab) throws IOException, ShellException, InterruptedException {
        say("Starting %d members in %s", options.nodes, options.folder);
        Path cluster = options.folder.resolve("cluster.toml");
        for (int i = 0; i < options.nodes; i++) {
            members.add(member(lab, i, "--cluster-config", cluster.toString()));
        }
        for (int attempt = 1; !startAll(lab, cluster); attempt++) {
            if (attempt == PORT_ATTEMPTS) {
                throw new IOException("the members did not start; their logs are in " + options.folder);
            }
            members.forEach(ClusterMemberProcess::kill);
        }
        for (ClusterMemberProcess member : members) {
            say(
                    "  %s   raft %s   web %s",
                    member.name(),
                    member.process().raftAddress(),
                    member.process().url());
        }
    }

    private ClusterMemberProcess member(TortureEnvironment lab, int index, String... origin) {
        return new ClusterMemberProcess(
                index,
                process(lab, index, options.older == null),
                lab.volume(index),
                memberOptions(origin),
                options.folder,
                options.isLying);
    }

    private List<String> memberOptions(String... origin) {
        List<String> all = new ArrayList<>(options.older == null && !options.isOnDisk ? OPTIONS : FREQUENT_OPTIONS);
        if (options.isOnDisk) {
            all.add("--on-disk");
        }
        all.addAll(List.of(origin));
        return all;
    }

    private MemstoreProcess process(TortureEnvironment lab, int index, boolean isNewer) {
        List<String> launch = new ArrayList<>();
        if (lab.network() != null) {
            launch.addAll(lab.network().prefix(index));
            // Unlike the option, the variable also works with older releases.
            launch.addAll(List.of("env", "CORACLE_INSECURE=true"));
        }
        launch.addAll(
                isNewer
                        ? ChildJvmCommandBuilder.command(ChildJvmCommandBuilder.SMALL, options.mainClass)
                        // The jar alone suffices as the class path, because its manifest lists its dependencies.
                        : ChildJvmCommandBuilder.command(
                                ChildJvmCommandBuilder.SMALL, String.valueOf(options.older), Main.class.getName()));
        if (hosts != null) {
            launch.addAll(List.of("torture", MultiGroupTortureSupport.AS_HOST));
        }
        return new MemstoreProcess(
                index + 1, lab.volume(index).data(), options.folder.resolve("member-" + (index + 1) + ".log"), launch);
    }

    private static void choosePorts(TortureEnvironment lab, ClusterMemberProcess member) throws IOException {
        if (lab.network() != null) {
            String host = VirtualNetwork.address(member.index());
            member.process().listenAt(host + ":" + RAFT_PORT, host + ":" + WEB_PORT);
        } else {
            member.process().pickPorts();
        }
    }

    /** Starts all members. Returns false if one could not start because another program had taken its port. */
    private boolean startAll(TortureEnvironment lab, Path cluster)
            throws IOException, ShellException, InterruptedException {
        StringBuilder text = new StringBuilder();
        for (ClusterMemberProcess member : members) {
            choosePorts(lab, member);
            HostPort address = HostPort.parse(member.process().raftAddress(), "address");
            text.append("[[raft.peers]]\nip = \"")
                    .append(address.host())
                    .append("\"\nport = ")
                    .append(address.port());
            text.append("\nnode_id = ").append(member.index() + 1).append("\nrole = \"voter\"\n");
        }
        Files.writeString(cluster, text);
        for (ClusterMemberProcess member : members) {
            if (hosts != null) {
                member.setOptions(hosts.memberOptions());
            }
            member.start();
        }
        boolean started = ProcessPoller.until(
                START_TIMEOUT,
                () -> members.stream().anyMatch(ClusterMemberProcess::hasEndedByItself)
                        || ProcessPoller.all(members, this::servesReads));
        if (started && members.stream().noneMatch(ClusterMemberProcess::hasEndedByItself)) {
            return true;
        }
        for (ClusterMemberProcess member : members) {
            if (!member.process().isAlive() && !member.process().lostItsAddress()) {
                throw new IOException(
                        member.name() + " did not start:\n" + member.process().tail());
            }
        }
        return false;
    }

    private boolean servesReads(ClusterMemberProcess member) throws InterruptedException {
        return web.get(member.process(), "/digest").isOk();
    }

    // ---- the run

    private void torture(TortureEnvironment lab, Set<FaultType> faults)
            throws IOException, ShellException, InterruptedException {
        if (options.isLying) {
            say("From now on no sync of a member does anything");
            for (ClusterMemberProcess member : members) {
                member.volume().sync();
                member.lie();
            }
        }
        RequestHistoryRecorder recorder = new RequestHistoryRecorder(System::nanoTime);
        ReadWriteWorkload clients = new ReadWriteWorkload(members, recorder);
        clients.start(options.seed, hosts == null ? null : hosts::connect);
        if (hosts != null) {
            hosts.awaitHousekeeping(CALM_TIMEOUT);
            hosts.startBank(START_TIMEOUT);
            hosts.startMoves(START_TIMEOUT);
        }
        say("Injecting faults for at least %s, seed %d", text(options.time), options.seed);
        ProcessFaultInjector nemesis = new ProcessFaultInjector(lab, members, options.folder, text -> say("%s", text));
        Duration longest = options.time.plus(MAX_OVERTIME);
        List<Step> plan = options.isLying
                ? FaultSchedule.powerCuts(longest)
                : FaultSchedule.of(options.seed, options.nodes, faults, longest);
        long faultsBegin = System.nanoTime();
        Predicate<Duration> isOver = elapsed -> isOver(options.time, elapsed, recorder.acknowledged());
        // The number of writes that were acknowledged while faults were being injected. Later writes are not counted.
        long acknowledged;
        if (options.older != null) {
            upgrade(lab, nemesis, new Progress(recorder));
            acknowledged = recorder.acknowledged();
        } else if (hosts != null) {
            nemesis.run(plan, isOver, new Progress(recorder));
            acknowledged = recorder.acknowledged();
        } else {
            // Backups are not tested during an upgrade, because older versions take no backups or incomplete ones.
            try (BackupVerifier backups = new BackupVerifier(options, members, clients, recorder)) {
                backups.start();
                nemesis.run(plan, isOver, new Progress(recorder));
                acknowledged = recorder.acknowledged();
                backups.finish();
                ProcessPoller.until(CALM_TIMEOUT, () -> {
                    nemesis.watch();
                    return backups.isFinished();
                });
                checks.add(backups.check());
            }
        }

        say("No more faults after %s: the members have %s to recover", text(since(faultsBegin)), text(CALM_TIMEOUT));
        clients.stop();
        checks.add(Check.ofLoad(acknowledged, options.time));
        long calm = System.nanoTime();
        Set<String> states = new LinkedHashSet<>();
        boolean areBack = ProcessPoller.until(CALM_TIMEOUT, () -> {
            nemesis.watch();
            return ProcessPoller.all(members, this::servesReads);
        });
        check("all members are back and serve", areBack, text(since(calm)));
        boolean write = ProcessPoller.until(
                CALM_TIMEOUT,
                () -> ProcessPoller.all(members, member -> clients.writeOnce("last writer", member) == Outcome.OK));
        check("all members take a write", write, text(since(calm)));
        boolean areEqual = ProcessPoller.until(CALM_TIMEOUT, () -> {
            states.clear();
            for (ClusterMemberProcess member : members) {
                states.add(state(member));
            }
            return states.size() == 1 && !states.contains("none");
        });
        check(
                "the members' states are equal",
                areEqual,
                areEqual ? states.iterator().next() : states.toString());
        if (hosts != null) {
            checks.add(hosts.auditBank());
            checks.addAll(hosts.compareReplicas(START_TIMEOUT));
        }
        readBack(clients, recorder);
        judge(recorder, nemesis);
        if (hosts != null) {
            checks.addAll(hosts.judge());
        }
        report(recorder, nemesis);
    }

    /**
     * Returns whether the faults may end. On a slow machine, members spend most of the requested time restarting, so
     * the faults continue until enough writes have been acknowledged.
     */
    static boolean isOver(Duration requested, Duration elapsed, long acknowledged) {
        Duration end = Check.ofLoad(acknowledged, requested).held() ? requested : requested.plus(MAX_OVERTIME);
        return elapsed.compareTo(end) >= 0;
    }

    private void upgrade(TortureEnvironment lab, ProcessFaultInjector nemesis, Runnable progress)
            throws IOException, ShellException, InterruptedException {
        RollingUpgradeRunner upgrade = new RollingUpgradeRunner(
                members,
                nemesis,
                new RollingUpgradeRunner.Programs() {
                    @Override
                    public void give(ClusterMemberProcess member, boolean isNewer) {
                        // The data directory already exists, so the restart needs no bootstrap or join options.
                        member.replace(process(lab, member.index(), isNewer), memberOptions());
                    }

                    @Override
                    public ClusterMemberProcess joiner(int index, boolean isNewer, ClusterMemberProcess through)
                            throws IOException {
                        ClusterMemberProcess joiner = member(lab, index);
                        choosePorts(lab, joiner);
                        joiner.replace(
                                process(lab, index, isNewer),
                                memberOptions("--peer-addr", through.process().raftAddress()));
                        return joiner;
                    }
                },
                progress,
                text -> say("%s", text));
        List<FaultSchedule.Move> moves = FaultSchedule.upgrade(options.seed, options.nodes);
        upgrade.run(moves, options.time);
        check(
                "every step of the upgrade was done",
                upgrade.failures().isEmpty(),
                upgrade.failures().isEmpty()
                        ? "all " + moves.size()
                        : upgrade.failures().size() + " of " + moves.size() + " not: "
                                + String.join("; ", upgrade.failures()));
        check(
                "snapshots of the other version were taken",
                upgrade.snapshotsToNewer() > 0 && upgrade.snapshotsToOlder() > 0,
                upgrade.snapshotsToNewer() + " by the newer one, " + upgrade.snapshotsToOlder() + " by the older one");
    }

    /**
     * Returns the number of entries in a member's key-value map and a hash of those entries, or "none" if the member
     * does not respond.
     */
    private String state(ClusterMemberProcess member) throws InterruptedException {
        JsonNode digest = web.json(member.process(), "/digest");
        String hash = hosts == null
                ? "SHA-256 " + digest.path("sha256").asText()
                : "by shard " + digest.path("shards").asText();
        return digest.isMissingNode() ? "none" : digest.path("entries").asText() + " entries, " + hash;
    }

    /**
     * Reads every key that was ever used. For a key that was written only once, checks that the result matches the
     * reported outcome of that write.
     */
    private void readBack(ReadWriteWorkload clients, RequestHistoryRecorder recorder) throws InterruptedException {
        Map<Long, MemstoreHttpClient.Answer> found = new TreeMap<>();
        int unread = 0;
        for (long key : recorder.keys()) {
            MemstoreHttpClient.Answer answer = new MemstoreHttpClient.Answer(MemstoreHttpClient.Answer.LOST, "");
            for (int attempt = 0; attempt < READ_ATTEMPTS && !answer.isOk() && answer.status() != 404; attempt++) {
                ClusterMemberProcess member = members.get((int) ((key + attempt) % members.size()));
                answer = clients.read("last reader", member, key);
            }
            found.put(key, answer);
            if (!answer.isOk() && answer.status() != 404) {
                unread++;
            }
        }
        check("all keys can be read", unread == 0, found.size() - unread + " of " + found.size());
        LostWriteCheckResult back = LostWriteCheckResult.of(recorder.onceWrites(), found);
        check(
                "acknowledged writes read back",
                back.acknowledged() > 0 && back.lost().isEmpty(),
                back.lost().isEmpty()
                        ? "all " + back.acknowledged()
                        : back.lost().size() + " of " + back.acknowledged() + " lost" + some(back.lost()));
        check(
                "refused writes are not there",
                back.done().isEmpty(),
                back.done().isEmpty()
                        ? "none of " + back.refused()
                        : back.done().size() + " of " + back.refused() + " done" + some(back.done()));
    }

    /** Describes the first few of the given writes, for an error message. */
    static String some(List<OnceWrite> writes) {
        List<OnceWrite> first = writes.subList(0, Math.min(SHOWN, writes.size()));
        return ", among them "
                + String.join(
                        ", ", first.stream().map(write -> "key " + write.key()).toList());
    }

    private void judge(RequestHistoryRecorder recorder, ProcessFaultInjector nemesis) throws IOException {
        checks.add(LinearizabilityResultFormatter.judge(
                "the clients' histories are linearizable",
                LinearizabilityChecker.check(new KeyValueMap<>(), recorder.history()),
                options.folder.resolve("history.html"),
                out));
        check(
                "no member ended by itself",
                nemesis.endsByThemselves().isEmpty(),
                nemesis.endsByThemselves().isEmpty()
                        ? "none"
                        : nemesis.endsByThemselves().size() + " times");
        if (nemesis.injectedErrors() > 0) {
            check(
                    "members whose sync failed ended for that",
                    nemesis.survivorsOfErrors().isEmpty(),
                    nemesis.survivorsOfErrors().isEmpty()
                            ? "all " + nemesis.injectedErrors()
                            : String.join("; ", nemesis.survivorsOfErrors()));
        }
    }

    private void check(String what, boolean held, String found) {
        checks.add(new Check(what, held, found));
    }

    private void report(RequestHistoryRecorder recorder, ProcessFaultInjector nemesis) {
        say("");
        nemesis.done().forEach((fault, times) -> say("  %-44s %,8d", "fault " + fault, times));
        int starts = members.stream().mapToInt(ClusterMemberProcess::lives).sum() - members.size();
        say("  %-44s %,8d", "members started again", starts);
        say("  %-44s %,8d", "starts refused by a full disk", nemesis.refusals());
        say("  %-44s %,8d", "syncs that failed", nemesis.injectedErrors());
        say("  %-44s %,8d", "writes acknowledged", recorder.acknowledged());
        say("  %-44s %,8d", "operations done", recorder.count(Outcome.OK));
        say("  %-44s %,8d", "operations that had no effect", recorder.count(Outcome.FAILED));
        say("  %-44s %,8d", "operations with an unknown outcome", recorder.count(Outcome.UNKNOWN));
        recorder.reasons().forEach((reason, times) -> say("    %-120s %,8d", reason, times));
        say("  %-44s %8s", "longest without an acknowledged write", text(Duration.ofNanos(recorder.longestGapNanos())));
        checks.forEach(check -> out.accept(check.line()));
        say("");
    }

    /** Periodically prints the clients' progress. */
    private final class Progress implements Runnable {
        private final RequestHistoryRecorder recorder;
        private final long beginNanos = System.nanoTime();
        private long nextNanos = beginNanos + PROGRESS.toNanos();

        Progress(RequestHistoryRecorder recorder) {
            this.recorder = recorder;
        }

        @Override
        public void run() {
            if (System.nanoTime() - nextNanos >= 0) {
                nextNanos += PROGRESS.toNanos();
                say(
                        "%6.1f s  %,d writes acknowledged, %,d operations done, %,d with an unknown outcome",
                        since(beginNanos).toMillis() / 1e3,
                        recorder.acknowledged(),
                        recorder.count(Outcome.OK),
                        recorder.count(Outcome.UNKNOWN));
            }
        }
    }

    private static Duration since(long beginNanos) {
        return Duration.ofNanos(System.nanoTime() - beginNanos);
    }

    /** Formats a duration in seconds for the report. */
    static String text(Duration duration) {
        return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
    }

    private void say(String format, Object... values) {
        out.accept(String.format(Locale.ROOT, format, values));
    }
}

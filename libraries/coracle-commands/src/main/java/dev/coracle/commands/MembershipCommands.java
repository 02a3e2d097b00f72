package dev.coracle.commands;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.ClusterClient;
import dev.coracle.ClusterKind;
import dev.coracle.GroupCounts;
import dev.coracle.HostClient;
import dev.coracle.Member;
import dev.coracle.MemberChanges;
import dev.coracle.MemberReport;
import dev.coracle.PlacementStatus;
import dev.coracle.SnapshotTransfer;
import dev.coracle.commands.internal.DurationConverter;
import dev.coracle.commands.internal.OptionsFromEnvironment;
import dev.coracle.node.text.TerminalText;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The subcommands of {@code cluster} that show and change the members of a running cluster. */
final class MembershipCommands {
    private MembershipCommands() {}

    /** The base class of subcommands that connect to a running cluster with a {@code ClusterClient}. */
    @Command(
            mixinStandardHelpOptions = true,
            versionProvider = ManifestVersionProvider.class,
            preprocessor = OptionsFromEnvironment.class)
    abstract static class Operation implements Callable<Integer> {
        @Spec
        private CommandSpec spec;

        @Mixin
        ClusterConnectionOptions cluster;

        @Override
        public final Integer call() {
            return CliSubcommandBody.run(
                    spec,
                    () -> cluster.run(client -> run(client, spec.commandLine().getOut())));
        }

        /** Runs the subcommand and returns its exit status. */
        abstract int run(ClusterClient client, PrintWriter out) throws IOException;
    }

    @Command(
            name = "status",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} --at 10.0.0.1:7000",
            description = "Shows each member's status and warnings.",
            exitCodeListHeading = "%nExit status:%n",
            exitCodeList = {"0:no problem was found", "1:a problem was found", "2:invalid arguments"})
    static final class Status extends Operation {
        @Option(names = "--json", description = "Prints a JSON object.")
        private boolean json;

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            CompletableFuture<Optional<Instant>> lastBackup =
                    client.lastBackup().exceptionally(failure -> Optional.empty());
            List<MemberReport> reports = ClusterConnectionOptions.await(client.status());
            List<String> problems = MemberReport.problems(reports);
            if (json) {
                out.println(toJson(reports, problems, lastBackup.join()));
            } else {
                Optional<PlacementStatus> placement = placement(cluster, reports);
                print(reports, problems, placement, out);
                out.println();
                out.println(lastBackup
                        .join()
                        .map(MembershipCommands::describeBackup)
                        .orElse("no known backup"));
                RollbackStatus.describe(reports, Instant.now()).ifPresent(out::println);
                reports.stream()
                        .flatMap(report -> report.advice().stream())
                        .distinct()
                        .forEach(advice -> out.println("advice: " + TerminalText.escape(advice)));
                if (problems.isEmpty() && placement.isPresent()) {
                    placement
                            .get()
                            .details()
                            .warnings()
                            .forEach(advice -> out.println("advice: " + TerminalText.escape(advice)));
                }
            }
            return problems.isEmpty() ? 0 : 1;
        }
    }

    private static String describeBackup(Instant time) {
        Duration age = Duration.ofMillis(Math.max(0, System.currentTimeMillis() - time.toEpochMilli()));
        return "last backup: " + ClusterStatusFormatter.duration(age) + " ago";
    }

    /** Returns the placement, unless the members are not hosts or do not respond. */
    private static Optional<PlacementStatus> placement(ClusterConnectionOptions cluster, List<MemberReport> reports)
            throws IOException {
        if (!ClusterStatusFormatter.areHosts(reports)) {
            return Optional.empty();
        }
        try (HostClient hosts = cluster.openHosts()) {
            return Optional.of(ClusterConnectionOptions.await(hosts.placement()));
        } catch (CommandFailedException unavailable) {
            return Optional.empty();
        }
    }

    private static void print(
            List<MemberReport> reports, List<String> problems, Optional<PlacementStatus> placement, PrintWriter out) {
        Map<Long, Integer> replicas = placement.stream()
                .flatMap(status -> status.hosts().stream())
                .collect(Collectors.toMap(PlacementStatus.Host::id, PlacementStatus.Host::replicas));
        ClusterStatusFormatter.lines(reports, replicas).forEach(out::println);
        List<String> hint =
                ClusterStatusFormatter.areHosts(reports) ? List.of("`cluster groups` lists the groups") : List.of();
        for (List<String> paragraph : List.of(
                ClusterStatusFormatter.usage(reports), ClusterStatusFormatter.transfers(reports), problems, hint)) {
            if (!paragraph.isEmpty()) {
                out.println();
                paragraph.forEach(line -> out.println(TerminalText.escape(line)));
            }
        }
    }

    private static String toJson(List<MemberReport> reports, List<String> problems, Optional<Instant> lastBackup) {
        ObjectNode json = new ObjectMapper().createObjectNode();
        lastBackup.ifPresent(time -> json.put("lastBackup", time.toString()));
        RollbackStatus.end(reports, Instant.now()).ifPresent(time -> json.put("rollbackEnds", time.toString()));
        ArrayNode members = json.putArray("members");
        for (MemberReport report : reports) {
            ObjectNode member = describe(report.member(), members.addObject());
            member.put("formatLevel", report.formatLevel());
            if (!report.isAnswered()) {
                member.put("silence", report.silence());
                continue;
            }
            member.put("version", report.version())
                    .put("release", report.release())
                    .put("applicationVersion", report.applicationVersion())
                    .put("requiredLevel", report.requiredLevel())
                    .put("rollbackRemainingMillis", report.rollbackRemaining().toMillis())
                    .put("onDisk", report.onDisk())
                    .put("term", report.term())
                    .put("leader", Long.toUnsignedString(report.leader()))
                    .put("leaderForMillis", report.leaderFor().toMillis())
                    .put("commit", report.commit())
                    .put("applied", report.applied())
                    .put("lastIndex", report.lastIndex())
                    .put("snapshotIndex", report.snapshotIndex())
                    .put("usableBytes", report.usableBytes());
            member.put("unreadyReason", report.unreadyReason());
            report.advice().forEach(member.putArray("advice")::add);
            GroupCounts groups = report.groups();
            if (groups.isKnown()) {
                member.putObject("groups")
                        .put("count", groups.groups())
                        .put("leading", groups.leading())
                        .put("leaderless", groups.leaderless())
                        .put("stopped", groups.stopped())
                        .put("behind", groups.behind());
            }
            ArrayNode transfers = member.putArray("transfers");
            for (SnapshotTransfer transfer : report.transfers()) {
                transfers
                        .addObject()
                        .put("receiver", Long.toUnsignedString(transfer.receiver()))
                        .put("index", transfer.index())
                        .put("sentBytes", transfer.sentBytes())
                        .put("totalBytes", transfer.totalBytes());
            }
            ArrayNode usage = member.putArray("usage");
            report.usage()
                    .forEach(each -> usage.addObject()
                            .put("name", each.name())
                            .put("usedBytes", each.usedBytes())
                            .put("limitBytes", each.limitBytes()));
        }
        problems.forEach(json.putArray("problems")::add);
        return json.toString();
    }

    @Command(name = "watch", description = "Shows the status periodically.")
    static final class Watch extends Operation {
        @Option(
                names = "--every",
                paramLabel = "DURATION",
                defaultValue = "2s",
                converter = DurationConverter.class,
                description = "The refresh interval (default: ${DEFAULT-VALUE}).")
        private Duration interval = Duration.ZERO;

        @Option(names = "--times", paramLabel = "N", description = "Exits after this many refreshes.")
        private int times = Integer.MAX_VALUE;

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            if (interval.toMillis() < 100) {
                throw new IllegalArgumentException("--every: " + interval.toMillis() + "ms must be at least 100ms");
            }
            for (int i = 0; i < times; i++) {
                if (i > 0 && !pause()) {
                    break;
                }
                out.printf("%n%s%n", LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS));
                try {
                    List<MemberReport> reports = ClusterConnectionOptions.await(client.status());
                    print(reports, MemberReport.problems(reports), placement(cluster, reports), out);
                } catch (CommandFailedException e) {
                    out.println("no member answers: " + e.getMessage());
                }
            }
            return 0;
        }

        private boolean pause() {
            try {
                TimeUnit.MILLISECONDS.sleep(interval.toMillis());
                return true;
            } catch (InterruptedException e) {
                return false;
            }
        }
    }

    @Command(name = "members", description = "Lists the members' IDs, addresses and roles.")
    static final class Members extends Operation {
        @Option(names = "--json", description = "Prints a JSON array.")
        private boolean json;

        @Override
        int run(ClusterClient client, PrintWriter out) {
            if (json) {
                ArrayNode members = new ObjectMapper().createArrayNode();
                ClusterConnectionOptions.await(client.members())
                        .forEach(member -> describe(member, members.addObject()));
                out.println(members);
            } else {
                printMembers(client, out);
            }
            return 0;
        }
    }

    static ObjectNode describe(Member member, ObjectNode json) {
        return json.put("id", Long.toUnsignedString(member.id()))
                .put("address", member.address())
                .put("role", member.role().name().toLowerCase(Locale.ROOT));
    }

    private static void printMembers(ClusterClient client, PrintWriter out) {
        for (Member member : ClusterConnectionOptions.await(client.members())) {
            out.printf(
                    "%s  %s  %s%n",
                    Long.toUnsignedString(member.id()),
                    member.address(),
                    member.role().name().toLowerCase(Locale.ROOT));
        }
    }

    /** The base class of subcommands that apply a change to one member and then list the members. */
    abstract static class Change extends Operation {
        /**
         * The time allowed for a host to hand over its replicas, which matches the default of
         * {@code HostClient.remove}.
         */
        private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(45);

        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The member's ID, as shown by cluster status.")
        long id;

        private final Function<ClusterClient, Function<Long, CompletableFuture<@Nullable Void>>> change;

        Change(Function<ClusterClient, Function<Long, CompletableFuture<@Nullable Void>>> change) {
            this.change = change;
        }

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            ClusterConnectionOptions.member(client, id);
            if (takesVote() && ClusterConnectionOptions.areHosts(client)) {
                try (ClusterClient patient = cluster.open(RELEASE_TIMEOUT)) {
                    ClusterConnectionOptions.await(change.apply(patient).apply(id));
                }
            } else {
                ClusterConnectionOptions.await(change.apply(client).apply(id));
            }
            printMembers(client, out);
            return 0;
        }

        /**
         * Returns whether this change demotes or removes a voter. For a host, such a change needs a longer timeout,
         * because the host must first hand over its replicas of all groups.
         */
        boolean takesVote() {
            return false;
        }
    }

    @Command(name = "promote", description = "Promotes a learner that has caught up to a voter.")
    static final class Promote extends Change {
        Promote() {
            super(client -> id -> client.change(MemberChanges.none().promote(id)));
        }
    }

    @Command(name = "demote", description = "Demotes a voter to a learner.")
    static final class Demote extends Change {
        Demote() {
            super(client -> id -> client.change(MemberChanges.none().demote(id)));
        }

        @Override
        boolean takesVote() {
            return true;
        }
    }

    @Command(
            name = "remove",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} 3 --at 10.0.0.1:7000",
            description = {
                "Permanently removes a member. A running member stops.",
                "",
                "Refused unless a majority of the other voters is up to date.",
            })
    static final class Remove extends Change {
        @Option(
                names = "--lost",
                description = "On hosts: declares the host's data lost, so that the removal waits for no group.")
        private boolean lost;

        @Option(
                names = "--dry-run",
                description =
                        "With --lost: only lists the groups that would stop, and exits with status 1 if there are any.")
        private boolean dryRun;

        @Option(names = "--yes", description = "With --lost: skips the ten-second delay.")
        private boolean yes;

        Remove() {
            super(client -> client::remove);
        }

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            if (dryRun && !lost) {
                throw new IllegalArgumentException("--dry-run: needs --lost, since no other removal can stop a group");
            }
            if (!lost) {
                return super.run(client, out);
            }
            ClusterConnectionOptions.requireHosts(client, "--lost");
            ClusterConnectionOptions.member(client, id);
            try (HostClient hosts = cluster.openHosts()) {
                List<String> harm = QuorumLossAnalyzer.lines(id, MergedGroupStatus.ask(hosts, null));
                harm.forEach(line -> out.println(TerminalText.escape(line)));
                if (dryRun) {
                    out.println(
                            (harm.isEmpty() ? "each of its groups keeps a majority; " : "") + "nothing was changed");
                    return harm.isEmpty() ? 0 : 1;
                }
                ConfirmationPrompt.allowCancel(out, yes || harm.isEmpty());
                ClusterConnectionOptions.await(hosts.removeLost(id));
                // Also list the reasons why replicas cannot be placed. Ignore a failure, because hosts with an older
                // version do not support this request.
                hosts.placement()
                        .thenApply(PlacementStatus::obstacles)
                        .exceptionally(unknown -> List.of())
                        .join()
                        .forEach(text -> out.println(TerminalText.escape(text)));
            }
            printMembers(client, out);
            return 0;
        }

        @Override
        boolean takesVote() {
            return true;
        }
    }

    @Command(
            name = "transfer",
            footer = "%nExample:%n  ${COMMAND-FULL-NAME} 2 --at 10.0.0.1:7000",
            description = "Transfers the leadership to a voter.")
    static final class Transfer extends Change {
        @Mixin
        private GroupFilterOption groups;

        @Option(
                names = "--all-groups",
                description = "On hosts: every group. By default, only the root group's leadership moves.")
        private boolean allGroups;

        Transfer() {
            super(client -> client::transferLeadership);
        }

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            if (!allGroups && !groups.isGiven()) {
                return super.run(client, out);
            }
            ClusterConnectionOptions.requireHosts(client, allGroups ? "--all-groups" : "--group");
            ClusterConnectionOptions.member(client, id);
            return groups.forEach(cluster, id, out, (hosts, group) -> {
                ClusterConnectionOptions.await(hosts.transferLeadership(group, id));
                out.println(group + ": " + ClusterStatusFormatter.hostName(id) + " leads");
                return true;
            });
        }
    }

    @Command(name = "snapshot", description = "Makes a member take a snapshot and compact its log.")
    static final class Snapshot extends Operation {
        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The member's ID, as shown by cluster status.")
        private long id;

        @Mixin
        private GroupFilterOption groups;

        @Override
        int run(ClusterClient client, PrintWriter out) throws IOException {
            if (groups.appliesTo(client)) {
                ClusterConnectionOptions.member(client, id);
                return groups.forEach(cluster, id, out, (hosts, group) -> {
                    long index = ClusterConnectionOptions.await(hosts.snapshot(group, id));
                    out.printf("%s: %s has a snapshot at %s%n", group, ClusterStatusFormatter.hostName(id), index);
                    return true;
                });
            }
            long index = ClusterConnectionOptions.await(client.snapshot(ClusterConnectionOptions.member(client, id)));
            out.printf("%s has a snapshot at %s%n", ClusterStatusFormatter.name(id), index);
            return 0;
        }
    }

    @Command(name = "add", description = "Prints instructions for adding a member.")
    static final class Add extends Operation {
        @Override
        int run(ClusterClient client, PrintWriter out) {
            printJoin(client, ClusterConnectionOptions.await(client.members()), null, out);
            return 0;
        }
    }

    @Command(
            name = "replace",
            description = {
                "Prints instructions for replacing a failed member.",
                "",
                "Refused if the member still responds.",
            })
    static final class Replace extends Operation {
        @Parameters(
                paramLabel = "ID",
                converter = MemberIdConverter.class,
                description = "The failed member's ID, as shown by cluster status.")
        private long id;

        @Override
        int run(ClusterClient client, PrintWriter out) {
            List<MemberReport> reports = ClusterConnectionOptions.await(client.status());
            Member lost = ClusterConnectionOptions.member(client, id);
            if (reports.stream().anyMatch(report -> report.member().id() == id && report.isAnswered())) {
                throw new CommandFailedException(ClusterStatusFormatter.name(id) + " at " + lost.address()
                        + " still answers: add the new member first, then remove this one");
            }
            List<Member> others = reports.stream()
                    .map(MemberReport::member)
                    .filter(member -> member.id() != id)
                    .toList();
            printJoin(client, others, Long.toUnsignedString(id), out);
            return 0;
        }
    }

    /**
     * Prints the settings with which a new member joins the cluster.
     *
     * @param replaces the ID of the lost member that the new one replaces, or null
     */
    private static void printJoin(
            ClusterClient client, List<Member> members, @Nullable String replaces, PrintWriter out) {
        List<String> addresses = members.stream().map(Member::address).toList();
        Optional<Boolean> store = client.kind().map(ClusterKind.STORE::equals);
        out.println("Start the new member with an empty directory. In Java it joins with");
        out.printf(
                "    .join(%s)%s%n",
                addresses.stream().map(address -> '"' + address + '"').collect(Collectors.joining(", ")),
                replaces == null ? "" : ".replaces(" + replaces + ")");
        String prefix = store.orElse(false) ? "coracle.store" : "coracle";
        out.println("under Spring Boot with");
        out.printf("    %s.join=%s%n", prefix, String.join(",", addresses));
        if (replaces != null) {
            out.printf("    %s.replaces=%s%n", prefix, replaces);
        }
        if (ClusterConnectionOptions.areHosts(client)) {
            out.println("It must declare the same groups as the other hosts.");
            return;
        }
        out.printf(
                "and as coracle %s with%n",
                store.map(is -> is ? "store" : "memstore").orElse("store or memstore"));
        out.printf("    --join %s%s%n", addresses.get(0), replaces == null ? "" : " --replaces " + replaces);
    }
}

package dev.coracle.scenarios.operations;

import dev.coracle.GroupStatus;
import dev.coracle.Raft;
import dev.coracle.RaftStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The operations that deploy releases of the application. Each operation returns whether it was performed. */
record DeploymentOperations(
        TestClusterMachines site,
        ClusterHostManager fleet,
        AdminOperationLocks groups,
        ConditionPoller waiting,
        ReplicaRepairOperations repairs,
        ApplicationUnderTest business) {
    private static final int NEWEST_LEVEL = 10;

    static final String DIFFERENCE = "other effects than the log records";
    private static final Pattern LAST_DIFFERING = Pattern.compile("(\\d+) " + DIFFERENCE);
    private static final Pattern SKIP = Pattern.compile("skipEntry set to \"([^\"]+)\"");

    boolean deploy() {
        return groups.with(List.of(AdminOperationLocks.HOSTS), () -> {
            ApplicationRelease old = fleet.release();
            fleet.setRelease(new ApplicationRelease(old.version() + 1, 0, old.fixedBugs()));
            for (int machine : fleet.machines()) {
                awaitCanStop(machine);
                fleet.restart(machine);
                fleet.awaitReady(machine);
            }
            return true;
        });
    }

    boolean require() {
        waiting.call(
                "require",
                () -> fleet.client().require(NEWEST_LEVEL, fleet.release().version()));
        return true;
    }

    /**
     * Deploys a faulty release on one host, and then rolls it back. The release changes the effects of commands that
     * are already in the log.
     */
    boolean deployMistake(int machine, SplittableRandom random) {
        return groups.withEverything(() -> {
            ApplicationRelease old = fleet.release();
            require();
            fleet.awaitPlacement();
            waiting.call("pause-moves", () -> fleet.client().pauseMoves());
            waiting.untilNone(
                    "the end of moves",
                    () -> waiting.get(fleet.client().placement()).moving());
            awaitCanStop(machine);
            business.reports().beforeTrial();
            int mistake = 1 + random.nextInt(100);
            if (random.nextBoolean()) {
                fleet.setRelease(new ApplicationRelease(old.version() + 1, mistake, old.fixedBugs()));
                fleet.restart(machine);
                waiting.pause(20 + random.nextInt(40));
            } else {
                tryOnNewReplicas(machine, new ApplicationRelease(old.version(), mistake, old.fixedBugs()), random);
            }
            Set<String> warned = new TreeSet<>(warningGroups());
            fleet.setRelease(old);
            fleet.restart(machine);
            waiting.call("resume-moves", () -> fleet.client().resumeMoves());
            waiting.untilNone("going back on machine " + machine, () -> {
                warned.addAll(warningGroups());
                // Repair the replicas that refuse to run after the rollback. They refuse because an earlier leader of
                // their group ran the faulty release, under the same version number as the correct release.
                stoppedOn(machine).forEach(repairs::mend);
                // Some replicas do not carry out their effects, because they started from a snapshot that the faulty
                // release wrote. Replace those replicas.
                fleet.sightings().stream()
                        .filter(replica -> replica.machine() == machine && replica.withholdsEffects())
                        .forEach(repairs::replace);
                List<RaftStatus> unready = fleet.unready(machine);
                if (unready.toString().contains("start the previous one")
                        && stoppedOn(machine).isEmpty()) {
                    // The host is not ready, because one of its replicas computed wrong effects. That replica has since
                    // moved to another host, so a restart makes this host ready.
                    fleet.restart(machine);
                }
                return unready;
            });
            warned.addAll(warningGroups());
            warned.forEach(group -> repairs.renew(group, random));
            business.reports().afterTrial(warned);
            groups.existing().forEach(this::read);
            return true;
        });
    }

    /**
     * Deploys a faulty release on a host without changing the version number, and has that host create new replicas.
     * The new replicas replay old commands, for which the faulty release may compute different effects. Checks that no
     * replica becomes ready if that has happened.
     */
    private void tryOnNewReplicas(int machine, ApplicationRelease wrong, SplittableRandom random) {
        // Record each group's commit index, to check later that the committed entries still produce the same effects.
        // Skip this if a faulty release was deployed earlier, because even the existing voters may then fail that
        // check.
        Map<String, Long> past = fleet.hadMistake()
                ? Map.of()
                : fleet.sightings().stream()
                        .map(ClusterHostManager.Sighting::status)
                        .collect(Collectors.toMap(GroupStatus::name, GroupStatus::commit, Math::max));
        waiting.pause(20);
        long id = fleet.idOf(machine);
        fleet.setRelease(wrong);
        if (random.nextBoolean()) {
            waiting.untilNone(
                    "can-stop " + id,
                    () -> waiting.get(fleet.client().canStop(id)).newVolumeRefusals());
            waiting.get(site.stop(machine));
            site.wipe(machine);
            fleet.beginJoin(machine, id);
            site.note("the new volume is host " + fleet.idOf(machine));
        } else {
            fleet.restart(machine);
            waiting.pause(30);
            stoppedOn(machine)
                    .forEach(group -> waiting.attempt(
                            "repair " + group, () -> fleet.client().repair(group, id)));
            waiting.call("placement", () -> fleet.client().placement()).groups().stream()
                    .filter(group -> !group.hosts().contains(id))
                    .forEach(group -> waiting.attempt(
                            "move " + group,
                            () -> fleet.client()
                                    .move(group.name(), AdminOperationLocks.any(group.hosts(), random), id)));
        }
        for (int checks = 12 + random.nextInt(8); checks > 0; checks--) {
            waiting.pause(5);
            requireSamePast(machine, past);
        }
    }

    /**
     * Checks that a faulty release has not changed the outcome of old commands on a machine. The log records digests of
     * the effects that commands produce. No ready replica may report a digest mismatch for an entry that was committed
     * before the deployment.
     *
     * @param past the commit index of each group before the faulty release was deployed
     */
    private void requireSamePast(int machine, Map<String, Long> past) {
        for (Map.Entry<String, Long> group : new TreeMap<>(past).entrySet()) {
            Optional<RaftStatus> replica = waiting.call(
                    "the status of " + group.getKey(),
                    () -> site.within(
                            machine, host -> host.replica(group.getKey()).map(Raft::status)));
            ConditionPoller.requireNone(replica.stream()
                    .filter(status -> status.isReady() && differsUpTo(status, group.getValue()))
                    .map(status -> "a changed release has rewritten the past of " + group.getKey())
                    .toList());
        }
    }

    /**
     * Checks whether a replica warns that the effects that it computed do not match their digests in the log, at or
     * before {@code index}. A mismatch at or before the replica's snapshot index is ignored, because a snapshot from
     * the leader may have replaced the wrong state.
     */
    private static boolean differsUpTo(RaftStatus replica, long index) {
        Matcher warning = LAST_DIFFERING.matcher(replica.warnings().toString());
        long differing = warning.find() ? Long.parseLong(warning.group(1)) : 0;
        return replica.snapshotIndex() < differing && differing <= index;
    }

    private List<String> stoppedOn(int machine) {
        return fleet.sightings().stream()
                .filter(replica ->
                        replica.machine() == machine && replica.problem().contains(DIFFERENCE))
                .map(replica -> replica.status().name())
                .toList();
    }

    private List<String> warningGroups() {
        return fleet.sightings().stream()
                .map(ClusterHostManager.Sighting::status)
                .filter(status -> status.warnings().toString().contains(DIFFERENCE))
                .map(GroupStatus::name)
                .toList();
    }

    private void read(String group) {
        waiting.call(
                "reading " + group, () -> business.read(fleet.client(), group).thenApply(state -> true));
    }

    private void awaitCanStop(int machine) {
        long id = fleet.idOf(machine);
        waiting.untilNone(
                "can-stop " + id, () -> waiting.get(fleet.client().canStop(id)).restartRefusals());
    }

    /**
     * Tests the skipping of a log entry. First sends a message that triggers a bug, and thus stops the recipient's
     * replicas. Then restarts all hosts with a release in which the bug is fixed. The hosts are also configured to skip
     * the message's log entry, even though the fixed release could apply it.
     */
    boolean skipEntry(SplittableRandom random) {
        return groups.withEverything(() -> {
            ApplicationRelease old = fleet.release();
            int bug = old.fixedBugs() + 1;
            String recipient = AdminOperationLocks.any(groups.inUse(), random);
            String sender = AdminOperationLocks.any(
                    groups.inUse().stream()
                            .filter(name -> !name.equals(recipient))
                            .toList(),
                    random);
            waiting.attempt(
                    "provoking a bug of " + recipient, () -> business.provoke(fleet.client(), sender, recipient, bug));
            Optional<String> entry = Optional.empty();
            // Wait for the message to stop the recipient, but give up after a few tries. The message may be
            // undeliverable for now, because earlier messages were lost. In that case nothing is skipped, and the fixed
            // release applies the message later.
            for (int tries = 0; tries < 10 && entry.isEmpty(); tries++) {
                waiting.pause(5);
                entry = fleet.sightings(recipient).stream()
                        .map(replica -> SKIP.matcher(replica.problem()))
                        .filter(Matcher::find)
                        .map(found -> found.group(1))
                        .findFirst();
            }
            entry.ifPresent(fleet::addSkip);
            fleet.setRelease(new ApplicationRelease(old.version(), 0, bug));
            fleet.machines().forEach(fleet::restart);
            fleet.machines().forEach(fleet::awaitReady);
            read(recipient);
            if (random.nextInt(3) == 0) {
                // Sometimes test a recovery from a single replica while the log still holds the entry that
                // crashed the state machine and was then skipped by the operator. Other recoveries rarely test this,
                // because a snapshot usually removes the entry first.
                repairs.recover(recipient, random);
            }
            return entry.isPresent();
        });
    }
}

package dev.coracle.testkit.internal.operations;

import dev.coracle.GroupStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Deploys releases of the application. Each operation tells whether it has taken place. */
record Deployments(Fleet fleet, Groups groups, Waiting waiting, Repairs repairs, Business business) {
    /** From this level on, the log records effects. */
    private static final int RECORDING_LEVEL = 8;

    static final String DIFFERENCE = "other effects than the log records";
    private static final Pattern SKIP = Pattern.compile("skipEntry set to \"([^\"]+)\"");

    boolean deploy() {
        return groups.with(List.of(Groups.HOSTS), () -> {
            Release old = fleet.release();
            fleet.setRelease(new Release(old.version() + 1, 0, old.fixedBugs()));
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
                () -> fleet.client().require(RECORDING_LEVEL, fleet.release().version()));
        return true;
    }

    /** Tries a release that changes the effects of logged commands on one host, and takes it back. */
    boolean deployMistake(int machine, SplittableRandom random) {
        return groups.withEverything(() -> {
            Release old = fleet.release();
            require();
            fleet.awaitPlacement();
            waiting.call("pause-moves", () -> fleet.client().pauseMoves());
            waiting.untilNone(
                    "the end of moves",
                    () -> waiting.get(fleet.client().placement()).moving());
            awaitCanStop(machine);
            business.reports().beforeTrial();
            fleet.setRelease(new Release(old.version() + 1, 1 + random.nextInt(100), old.fixedBugs()));
            fleet.restart(machine);
            waiting.pause(20 + random.nextInt(40));
            Set<String> warned = new TreeSet<>(warningGroups());
            fleet.setRelease(old);
            fleet.restart(machine);
            fleet.awaitReady(machine);
            warned.addAll(warningGroups());
            waiting.call("resume-moves", () -> fleet.client().resumeMoves());
            warned.forEach(group -> repairs.renew(group, machine, random));
            business.reports().afterTrial(warned);
            groups.existing().forEach(this::read);
            return true;
        });
    }

    private List<String> warningGroups() {
        return fleet.sightings().stream()
                .map(Fleet.Sighting::status)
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

    /** A message stops its recipient. The hosts skip it, and keep that setting with the release that could apply it. */
    boolean skipEntry(SplittableRandom random) {
        return groups.withEverything(() -> {
            Release old = fleet.release();
            int bug = old.fixedBugs() + 1;
            String recipient = Groups.any(groups.inUse(), random);
            String sender = Groups.any(
                    groups.inUse().stream()
                            .filter(name -> !name.equals(recipient))
                            .toList(),
                    random);
            waiting.attempt(
                    "provoking a bug of " + recipient, () -> business.provoke(fleet.client(), sender, recipient, bug));
            Optional<String> entry = Optional.empty();
            // The message may wait behind a gap. The fixed release then applies it.
            for (int tries = 0; tries < 10 && entry.isEmpty(); tries++) {
                waiting.pause(5);
                entry = fleet.sightings(recipient).stream()
                        .map(replica -> SKIP.matcher(replica.problem()))
                        .filter(Matcher::find)
                        .map(found -> found.group(1))
                        .findFirst();
            }
            entry.ifPresent(fleet::addSkip);
            fleet.setRelease(new Release(old.version(), 0, bug));
            fleet.machines().forEach(fleet::restart);
            fleet.machines().forEach(fleet::awaitReady);
            read(recipient);
            if (random.nextInt(3) == 0) {
                // By chance alone, a recovery would rarely come before the group's next snapshot.
                repairs.recover(recipient, random);
            }
            return entry.isPresent();
        });
    }
}

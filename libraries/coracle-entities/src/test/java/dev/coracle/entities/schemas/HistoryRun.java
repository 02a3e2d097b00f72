package dev.coracle.entities.schemas;

import static dev.coracle.entities.schemas.RandomVersion.pick;

import dev.coracle.effects.Once;
import dev.coracle.entities.EntityRef;
import dev.coracle.entities.TestEntities;
import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.RowValueFormats;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.internal.schema.ShardSchemas;
import dev.coracle.entities.internal.shard.InMemoryShard;
import dev.coracle.entities.schemas.HistoryModel.Change;
import dev.coracle.entities.schemas.HistoryModel.Part;
import dev.coracle.entities.schemas.HistoryRelease.Style;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Deploys one random history on a shard, and compares each value that a release reads with the {@link HistoryModel}. */
final class HistoryRun {
    private record Value(int release, Map<Integer, Long> numbers) {}

    private record Event(Value value, byte[] bytes) {}

    /** An export file and a backup of the same moment. */
    private record Copy(HistoryRelease release, Map<String, Value> states, byte[] file, InMemoryShard backup) {}

    private final Random random;

    /** Separate from {@link #random}, so that the inexact copies do not change a seed's history. */
    private final Random mistakes;

    private final HistoryModel model;
    private final Style style;
    private final Path schemaFile;
    private final RedeployableShard shard = new RedeployableShard();
    private final List<String> trace = new ArrayList<>();
    private final List<HistoryRelease> deployed = new ArrayList<>();
    private final Map<String, Value> states = new TreeMap<>();
    private final Map<String, Value> results = new TreeMap<>();
    private final List<Event> events = new ArrayList<>();

    private HistoryRelease current;
    private Copy copy;
    private int reads;
    private boolean usesSchemaFile;
    private boolean hasPublishers;

    /** The oldest release whose values may still be stored. */
    private int oldest;

    /** The oldest release that the declarations in the stored schemas cover. */
    private int oldestDeclared;

    /** The release that has run the last migration. */
    private int migrated;

    HistoryRun(long seed, Path schemaFile) {
        this.schemaFile = schemaFile;
        random = new Random(new SplittableRandom(seed).nextLong());
        mistakes = new Random(new SplittableRandom(~seed).nextLong());
        // An application uses revisions always, from some release on, or never.
        int revisedFrom = seed % 3 == 0 ? 0 : seed % 3 == 1 ? 2 + random.nextInt(3) : Integer.MAX_VALUE;
        model = new HistoryModel(random, revisedFrom);
        style = pick(List.of(Style.values()), random);
        usesSchemaFile = seed % 4 == 0;
        hasPublishers = random.nextInt(2) == 1;
        trace.add("seed " + seed + ", " + style + ", publishers " + hasPublishers + ", revisions from " + revisedFrom);
    }

    void run() throws IOException {
        for (int count = 2 + random.nextInt(5); upgrade() && model.releases.size() < count; ) {
            if (random.nextInt(4) == 0) {
                migrate();
            }
            if (random.nextInt(4) == 0) {
                rollBack();
            }
            // Some histories reuse a name while stored values still have it.
            model.addRelease(random.nextInt(8) == 0 ? current.number : oldest);
        }
        // The manual forbids a rollback past deleted declarations, so the old release may refuse every value.
        HistoryRelease older = pick(deployed, random);
        if (older.number < oldest
                && !model.reusesName(0)
                // With the current layout, the old release is the current one without its declarations.
                && !model.repeatsLayout(older.number)
                && tryDeploy(shard, older).isEmpty()) {
            readAll(older);
        }
    }

    /** Deploys the model's latest release. Returns false if the history ends here, because the release has a mistake. */
    private boolean upgrade() throws IOException {
        trace.add(model.latest() + ": names of " + model.suffixes.get(model.latest()) + ", "
                + model.releases.get(model.latest()));
        boolean hasMistake = current != null && random.nextInt(6) == 0;
        HistoryRelease next;
        try {
            next = hasMistake ? withMistake() : new HistoryRelease(model, style, oldest, null);
        } catch (IllegalArgumentException e) {
            require(model.repeatsLayout(oldest) && e.getMessage().contains("cannot be told apart"), e.toString());
            return false;
        }
        if (deployed.stream().anyMatch(older -> isIndistinguishable(older, next))) {
            // Deploying the same classes and declarations again is a rollback.
            return false;
        }
        if (current != null && current.number < next.number - 1 && model.repeatsLayout(current.number)) {
            // After a rollback, a function that leads back to the running layout only converts the undone release's
            // values.
            return false;
        }
        boolean isDeclared = !hasMistake && !model.reusesName(oldest) && !model.reusesInputName(oldestDeclared);
        if (isDeclared && current != null && !model.reusesName(current.oldest)) {
            call(next, current);
        }
        // A host with an empty directory only warns of a skipped function.
        if (isDeclared && shard.directory.content != null && current.number == next.number - 1) {
            tryInexactCopies();
        }
        boolean passesBuild = passesBuild(next);
        if (usesSchemaFile && !hasMistake && model.addsFunctionWithoutRevision()) {
            require(!passesBuild, "checkSchema accepts a function without a revision");
            // Hosts accept it, so the history continues without checkSchema.
            usesSchemaFile = false;
            passesBuild = true;
        }
        if (!passesBuild
                && trace.get(trace.size() - 1).contains("would misread a backup")
                && model.boxesAddedField(oldest)) {
            // Hosts accept this release, because they know the field's original type.
            usesSchemaFile = false;
            passesBuild = true;
        }
        String refusal = tryDeploy(shard, next);
        require(refusal.isEmpty() || !passesBuild || !usesSchemaFile, "checkSchema has missed: " + refusal);
        if (refusal.contains("older backup") && model.repeatsLayout(0)) {
            // Continue as if release ead0210e had accepted this cycle. The manual warns of the backups from before it.
            trace.add("accept a cycle");
            shard.removeNotes("layout");
            refusal = shard.tryDeploy(next.type);
            copy = null;
            usesSchemaFile = false;
            passesBuild = true;
        }
        boolean isAmbiguous = model.repeatsLayout(oldestDeclared);
        require(
                !isDeclared || isAmbiguous || (refusal.isEmpty() && passesBuild),
                "a declared change is refused: " + refusal);
        if (!refusal.isEmpty() || (isDeclared && !passesBuild)) {
            if (!hasMistake && !refusal.isEmpty() && !model.reusesName(oldest)) {
                followAdvice(refusal);
            }
            return false;
        }
        current = next;
        deployed.add(next);
        write(next);
        readAll(next);
        if (isDeclared) {
            HistoryRelease caller = pick(deployed, random);
            if (caller.number >= oldest && !model.reusesName(caller.oldest)) {
                call(caller, next);
                states.forEach((key, value) -> compare(
                        "an old caller's state",
                        value,
                        caller,
                        false,
                        true,
                        () -> entity(shard, caller, key).find().join().orElseThrow()));
            }
            useCopy();
        }
        HistoryRelease retired = pick(deployed, random);
        if (retired.number < oldest && deployed.stream().noneMatch(later -> isIndistinguishable(retired, later))) {
            call(retired, next);
        }
        return isDeclared;
    }

    /** Checks that the build and the host refuse each new function whose input cannot hold the stored values. */
    private void tryInexactCopies() {
        for (Part part : Part.values()) {
            if (!model.version(model.latest(), part).change().isFunction()) {
                continue;
            }
            var copies = Map.of(part, model.inexactCopy(part, mistakes));
            if (model.resemblesDeployedInput(part, copies.get(part))
                    || model.resemblesDeployedInput(
                            part, model.version(current.number, part).fields())) {
                // The manual lists this history, in which a new function passes for a deployed one.
                continue;
            }
            trace.add("try the inexact copy " + copies);
            HistoryRelease inexact;
            try {
                inexact = new HistoryRelease(model, style, model.latest(), oldest, null, copies);
                EntitySchema.of(inexact.type).version();
            } catch (IllegalArgumentException invalidDeclaration) {
                continue;
            }
            require(!usesSchemaFile || !passesBuild(inexact), "checkSchema accepts an inexact copy");
            shard.directory.topics = hasPublishers ? List.of(inexact.topic) : List.of();
            require(!shard.tryDeploy(inexact.type).isEmpty(), "a host accepts an inexact copy");
        }
    }

    /** Checks that an ambiguous release is accepted once the earlier declarations are retired, unless it needs a revision. */
    private void followAdvice(String refusal) {
        if (refusal.contains("Give it a higher @SchemaRevision")) {
            return;
        }
        require(refusal.contains("`coracle entities migrate`"), "a refusal has no remedy: " + refusal);
        HistoryRelease previous = deployed.get(deployed.size() - 1);
        oldest = previous.number;
        for (HistoryRelease release : List.of(previous, new HistoryRelease(model, style, oldest, oldest, null))) {
            require(tryDeploy(shard, release).isEmpty(), "declarations cannot be deleted");
            current = release;
            rewriteValues();
        }
        current = new HistoryRelease(model, style, oldest, null);
        shard.removeNotes("layout");
        require(tryDeploy(shard, current).isEmpty(), "the advice does not help: " + refusal);
        readAll(current);
    }

    /** Returns true if two releases have identical schemas, although their values mean different things. */
    private boolean isIndistinguishable(HistoryRelease older, HistoryRelease later) {
        return older.number < later.number
                && older.schemaId() == later.schemaId()
                && (model.repeatsLayout(older.number) || model.reusesName(older.number));
    }

    /** Deletes declarations too early, or forgets one without which the change is not a valid other change. */
    private HistoryRelease withMistake() {
        Part part = pick(List.of(Part.values()), random);
        boolean forgets = random.nextBoolean()
                && (model.revision(part, model.latest()) > model.revision(part, model.latest() - 1)
                        || EnumSet.of(Change.RENAME, Change.DROP, Change.FUNCTION_REMOVING, Change.FUNCTION_TO_TEXT)
                                .contains(model.version(model.latest(), part).change()));
        trace.add(forgets ? "forget the change of " + part : "delete declarations too early");
        return new HistoryRelease(
                model, style, forgets ? oldest : random.nextInt(oldest, model.latest()), forgets ? part : null);
    }

    private boolean passesBuild(HistoryRelease release) {
        try {
            if (usesSchemaFile) {
                TestEntities.checkSchema(release.type, schemaFile, release.topic);
            }
            return true;
        } catch (AssertionError refusal) {
            trace.add(refusal.getMessage());
            return false;
        }
    }

    private String tryDeploy(RedeployableShard target, HistoryRelease release) {
        trace.add("deploy " + release + (target.equals(shard) ? "" : " on another shard"));
        if (random.nextInt(4) == 0) {
            target.directory = new RedeployableShard.Directory();
        }
        target.directory.topics = hasPublishers ? List.of(release.topic) : List.of();
        return target.tryDeploy(release.type);
    }

    private void write(HistoryRelease release) {
        String key = "k" + states.size();
        Value value = new Value(release.number, model.randomValue(release.number));
        entity(shard, release, key).call(release.write(value.numbers)).join();
        entity(shard, release, key)
                .call(release.readState(), Once.key("result"))
                .join();
        states.put(key, value);
        results.put(key, value);
        if (hasPublishers) {
            events.add(
                    new Event(value, shard.events.get(shard.events.size() - 1).event()));
        }
    }

    /** Sends a command to a leader of another release. */
    private void call(HistoryRelease caller, HistoryRelease leader) {
        Value value = new Value(caller.number, model.randomValue(caller.number));
        compare(
                "a command",
                value,
                leader,
                caller.number <= leader.number && caller.number >= oldest && !model.repeatsLayout(oldest),
                false,
                () -> {
                    entity(shard, caller, "called")
                            .call(caller.write(value.numbers))
                            .join();
                    return entity(shard, leader, "called")
                            .call(leader.readState())
                            .join();
                });
    }

    private void readAll(HistoryRelease reader) {
        boolean isAllowed = reader.number >= oldest;
        states.forEach((key, value) -> {
            EntityRef<Object> entity = entity(shard, reader, key);
            switch (reads++ % 3) {
                case 0 ->
                    compare(
                            "a state",
                            value,
                            reader,
                            isAllowed,
                            false,
                            () -> entity.call(reader.readState()).join());
                case 1 ->
                    compare(
                            "a row",
                            value,
                            reader,
                            isAllowed,
                            false,
                            () -> entity.query(reader.readRow()).join());
                default ->
                    compare(
                            "a found state",
                            value,
                            reader,
                            isAllowed,
                            true,
                            () -> entity.find().join().orElseThrow());
            }
        });
        results.forEach((key, value) -> compare(
                "a stored result",
                value,
                reader,
                isAllowed,
                true,
                () -> entity(shard, reader, key)
                        .call(reader.readState(), Once.key("result"))
                        .join()));
        readTimersAndTasks(reader);
        for (Event event : events) {
            compare(
                    "an event",
                    event.value,
                    reader,
                    reader.equals(current)
                            && event.value.release >= reader.oldest
                            && !model.reusesName(0)
                            && !model.repeatsLayout(0),
                    false,
                    () -> reader.topic.codec().decode(shard.machine.convertEvent(reader.topic, event.bytes)));
        }
    }

    private void readTimersAndTasks(HistoryRelease reader) {
        ShardSchemas schemas = shard.machine.state().schemas;
        int count = 0;
        for (var row : shard.machine.rows()) {
            Value value = row.key()[0] == RowKeys.OWNED ? states.get(RowKeys.entityOf(row.key())) : null;
            if (value != null && RowKeys.isTimer(row.key())) {
                count++;
                compare(
                        "a timer",
                        value,
                        reader,
                        reader.number >= oldest,
                        false,
                        () -> HistoryRelease.component(
                                schemas.decodeRequest(RowValueFormats.TIMER
                                        .decode(row.value())
                                        .command()),
                                0));
            } else if (value != null && RowKeys.isTask(row.key())) {
                count++;
                // An older release lets a renamed task wait.
                boolean isKnown = model.suffixes.get(value.release) <= reader.number;
                compare(
                        "a task",
                        value,
                        reader,
                        reader.number >= oldest && isKnown,
                        false,
                        () -> schemas.decodeTaskInput(StoredTask.CODEC.decode(row.value())));
            }
        }
        require(count == 2 * states.size(), "a timer or task is missing");
    }

    private void rewriteValues() {
        trace.add("migrate");
        shard.advance(Duration.ofDays(2));
        results.clear();
        oldestDeclared = current.oldest;
        migrated = current.number;
        require(shard.admin().migrate(progress -> {}).join().declarationsCanBeDeleted(), "the migration has failed");
        states.replaceAll((key, value) -> new Value(current.number, expected(value, current.number, false)));
    }

    private void migrate() throws IOException {
        rewriteValues();
        if (random.nextInt(4) > 0) {
            oldest = current.number;
            if (usesSchemaFile) {
                Files.write(
                        schemaFile,
                        Files.readAllLines(schemaFile).stream()
                                .filter(line -> !line.startsWith("#earlier"))
                                .toList());
            }
            if (random.nextBoolean()) {
                current = new HistoryRelease(model, style, oldest, null);
                require(passesBuild(current) && tryDeploy(shard, current).isEmpty(), "declarations cannot be deleted");
                deployed.add(current);
            }
        }
    }

    private void rollBack() {
        List<HistoryRelease> allowed = deployed.stream()
                .filter(each -> each.number >= oldest && !model.reusesName(each.oldest))
                .toList();
        if (allowed.isEmpty()) {
            return;
        }
        HistoryRelease older = pick(allowed, random);
        String refusal = tryDeploy(shard, older);
        if (!refusal.isEmpty()) {
            boolean hasRetiredRevision = Stream.of(Part.values())
                    .anyMatch(part -> model.revision(part, older.number) < model.revision(part, migrated));
            require(hasRetiredRevision && refusal.startsWith("does not start"), "a rollback is refused: " + refusal);
            return;
        }
        write(older);
        readAll(older);
        if (random.nextBoolean()) {
            require(tryDeploy(shard, current).isEmpty(), "the return from a rollback is refused");
            readAll(current);
        } else {
            // The next release follows the rollback directly.
            shard.directory = new RedeployableShard.Directory();
            current = older;
        }
    }

    private void useCopy() throws IOException {
        boolean lacksFunction = copy != null
                && Stream.of(Part.values())
                        .anyMatch(part -> model.revision(part, copy.release.number) < model.revision(part, oldest));
        if (lacksFunction || (copy != null && copy.release.number >= oldest && random.nextBoolean())) {
            RedeployableShard other = new RedeployableShard(shard);
            boolean isBackup = random.nextBoolean();
            if (isBackup) {
                other.machine = copy.backup;
            }
            String refusal = tryDeploy(other, current);
            boolean isCovered = !isBackup || (copy.release.oldest >= oldest && !model.repeatsLayout(oldest));
            require(refusal.isEmpty() || !isCovered, "a backup is refused: " + refusal);
            try {
                if (!isBackup) {
                    other.importFile(copy.file);
                }
            } catch (IOException | RuntimeException e) {
                require(
                        lacksFunction
                                || ((model.hasFunctionWithoutNewName() || model.repeatsLayout(0))
                                        && e.toString().matches(".*(may have been migrated|is not determined).*"))
                                || model.reusesName(copy.release.oldest),
                        "an import is refused: " + e);
                return;
            }
            if (refusal.isEmpty()) {
                copy.states.forEach((key, value) -> compare(
                        "a copy",
                        value,
                        current,
                        true,
                        false,
                        () -> entity(other, current, key)
                                .call(current.readState())
                                .join()));
            }
        } else if (random.nextInt(4) == 0) {
            trace.add("export and back up");
            copy = new Copy(current, new TreeMap<>(states), shard.exportFile(), shard.machine);
            shard.deploy(current.type);
        }
    }

    private Map<Integer, Long> expected(Value value, int reader, boolean isCaller) {
        return value.release <= reader
                ? model.upgrade(value.numbers, EnumSet.allOf(Part.class), value.release, reader)
                : model.downgrade(value.numbers, value.release, reader, isCaller);
    }

    private void compare(
            String what,
            Value value,
            HistoryRelease reader,
            boolean mustSucceed,
            boolean isCaller,
            Supplier<Object> read) {
        Map<Integer, Long> expected = expected(value, reader.number, isCaller);
        String subject = what + " of release " + value.release + " in " + reader;
        try {
            Map<Integer, Long> actual = reader.parse(read.get());
            if (expected != null && what.equals("a copy") && !model.alwaysUsesRevisions() && !usesSchemaFile) {
                // A copy and its reader are the same whether a field was added as a box, or was boxed later.
                expected.entrySet()
                        .removeIf(field -> field.getValue() == 0
                                && !actual.containsKey(field.getKey())
                                && !value.numbers.containsKey(field.getKey()));
            }
            require(actual.equals(expected), "misread " + subject + ": " + actual + " instead of " + expected);
        } catch (CompletionException | IllegalArgumentException refusal) {
            require(
                    expected == null || !mustSucceed || model.hasFunction(Part.COLOR, reader.number, value.release),
                    "refused " + subject + ": " + refusal.getMessage());
        }
    }

    private static EntityRef<Object> entity(RedeployableShard target, HistoryRelease caller, String key) {
        return target.caller(caller.type).of(key);
    }

    private void require(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError(violation + "\n" + String.join("\n", trace));
        }
    }
}

package dev.coracle.entities.schemas;

import dev.coracle.Codec;
import dev.coracle.effects.Topic;
import dev.coracle.entities.Command;
import dev.coracle.entities.Entity;
import dev.coracle.entities.EntityType;
import dev.coracle.entities.EntityView;
import dev.coracle.entities.Query;
import dev.coracle.entities.Table;
import dev.coracle.entities.Task;
import dev.coracle.entities.internal.schema.EntitySchema;
import dev.coracle.entities.schemas.HistoryModel.Field;
import dev.coracle.entities.schemas.HistoryModel.Part;
import dev.coracle.entities.schemas.HistoryModel.Version;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The classes and declarations of one release of a {@link HistoryModel}. The outer record has every role. */
@SuppressWarnings("unchecked") // The generated classes are known only at run time.
public final class HistoryRelease {
    /** Stores its value as the state, a row, a timer and a task's input, and emits it. */
    public interface Write<S> extends Command<S, Void> {
        @Override
        default Void run(Entity<S> entity) {
            S value = (S) component(this, 0);
            entity.set(value);
            entity.table(releaseOf(this).table).put(1L, value);
            entity.schedule("timer", entity.now().plus(Duration.ofDays(1000)), this);
            entity.start("task", (Task<S, Object>) releaseOf(this).task, value);
            entity.emit(releaseOf(this).topic, value);
            return null;
        }
    }

    /** Returns the state, as a result that can be stored. */
    public interface ReadState<S> extends Command<S, S> {
        @Override
        default S run(Entity<S> entity) {
            return entity.state();
        }
    }

    /** Returns the row. */
    public interface ReadRow<S> extends Query<S, S> {
        @Override
        default S run(EntityView<S> entity) {
            return (S) entity.table(releaseOf(this).table).get(1L).orElseThrow();
        }
    }

    /** The ways in which an application declares its history. */
    enum Style {
        /** Each function returns the input of the next one. */
        CHAINED,
        /** Like {@code CHAINED}, but renames and drops stay declared on the current class where that is possible. */
        ON_CURRENT_CLASS,
        /** Each function returns the current class. */
        DIRECT
    }

    final int number;

    /** The oldest release whose values the declarations cover. */
    final int oldest;

    final Topic<Object> topic;
    EntityType<Object> type;

    private final HistoryModel model;
    private final Style style;
    private final GeneratedClasses classes = new Loader();
    private final Table<Long, Object> table;
    private final Task<Object, Object> task;
    private final int suffix;
    private final Map<Class<?>, RecordComponent[]> components = new HashMap<>();

    /** Creates the latest release. Its change of the class {@code forgotten} is undeclared, unless that is null. */
    HistoryRelease(HistoryModel model, Style style, int oldest, Part forgotten) {
        this(model, style, model.latest(), oldest, forgotten);
    }

    HistoryRelease(HistoryModel model, Style style, int number, int oldest, Part forgotten) {
        this(model, style, number, oldest, forgotten, Map.of());
    }

    /** Creates a release whose copies of the previous release's classes have the given fields instead of the right ones. */
    HistoryRelease(
            HistoryModel model,
            Style style,
            int number,
            int oldest,
            Part forgotten,
            Map<Part, List<Field>> inexactCopies) {
        this.model = model;
        this.style = style;
        this.oldest = oldest;
        this.number = number;
        suffix = model.suffixes.get(number);
        for (Part part : Part.values()) {
            IntStream.rangeClosed(oldest, number)
                    .forEach(release -> addClass(
                            part,
                            release,
                            release == number - 1 && inexactCopies.containsKey(part)
                                    ? inexactCopies.get(part)
                                    : model.version(release, part).fields()));
        }
        List<String> requests = List.of("Write", "ReadState", "ReadRow");
        classes.addSealedInterface(
                "Request", requests.stream().map(name -> name + suffix).toList());
        for (String name : requests) {
            String handler = "L" + HistoryRelease.class.getName().replace('.', '/') + "$" + name + "<LOUTER;>;";
            classes.addRecord(
                    name + suffix, name.equals("Write") ? Map.of("value", "LOUTER;") : Map.of(), "LRequest;", handler);
        }
        Class<Object> state = classes.get("OUTER");
        topic = Topic.of("events", Codec.records(state));
        table = Table.of("rows" + suffix, Long.class, state);
        task = Task.of("task" + suffix, state);
        type = EntityType.of("accounts", state, classes.get("Request"))
                .tables(table)
                .task(task);
        for (int former : new TreeSet<>(model.suffixes.subList(oldest, number)).headSet(suffix)) {
            type = type.renamedTable(table, "rows" + former).renamedTask(task, "task" + former);
            requests.forEach(name -> type = type.renamedClass(classes.get(name + suffix), name + former));
        }
        for (Part part : Part.values()) {
            declare(part, part == forgotten);
        }
    }

    private final class Loader extends GeneratedClasses {
        HistoryRelease release() {
            return HistoryRelease.this;
        }
    }

    private static HistoryRelease releaseOf(Object generated) {
        return ((Loader) generated.getClass().getClassLoader()).release();
    }

    private String nameOf(Part part, int release) {
        return part + (release == number ? "" : "V" + release);
    }

    private void addClass(Part part, int release, List<Field> content) {
        Map<String, String> fields = new LinkedHashMap<>();
        for (Field field : content) {
            fields.put(
                    field.name(),
                    switch (field.type()) {
                        case INT -> "I";
                        case LONG -> "J";
                        case BOXED -> "Ljava/lang/Long;";
                        case OPTIONAL -> "Ljava/util/Optional<Ljava/lang/Long;>;";
                        case TEXT -> "Ljava/lang/String;";
                        case NESTED -> "LNESTED;";
                        case NESTED_LIST -> "Ljava/util/List<LNESTED;>;";
                        case COLOR -> "LCOLOR;";
                    });
        }
        if (part == Part.COLOR) {
            classes.addEnum(nameOf(part, release), List.copyOf(fields.keySet()));
        } else {
            classes.addRecord(nameOf(part, release), fields);
        }
        classes.setRevision(nameOf(part, release), model.revision(part, release));
    }

    private void declare(Part part, boolean forgetsLatest) {
        int owner = number;
        List<Runnable> functions = new ArrayList<>();
        Set<String> declared = new HashSet<>();
        for (int release = number; release > oldest; release--) {
            int before = release - 1;
            boolean isForgotten = forgetsLatest && release == number;
            if (model.version(release, part).change().isFunction() && !isForgotten) {
                int target = style == Style.DIRECT ? number : owner;
                // The manual asks for an order only among direct functions.
                functions.add(
                        style == Style.DIRECT ? 0 : functions.size(), () -> declareFunction(part, before, target));
                owner = before;
                declared.clear();
            }
            for (Field former : model.version(before, part).fields()) {
                if (!model.version(owner, part).has(former.name()) && declared.add(former.name()) && !isForgotten) {
                    declareField(part, owner, former);
                }
            }
        }
        functions.forEach(Runnable::run);
        if (!functions.isEmpty()) {
            type = type.reviewedMigrations(classes.get(nameOf(part, number)), model.revision(part, number));
        }
    }

    private void declareFunction(Part part, int from, int to) {
        type = type.migrate(
                classes.get(nameOf(part, from)),
                classes.get(nameOf(part, to)),
                old -> build(part, to, model.upgrade(parse(part, from, old), Set.of(part), from, to)));
    }

    private void declareField(Part part, int release, Field former) {
        Field field = model.version(release, part).withId(former.id());
        boolean fitsCurrent = IntStream.rangeClosed(release, number)
                .mapToObj(later -> model.version(later, part))
                .allMatch(later -> !later.has(former.name())
                        && (field == null
                                || (later.withId(field.id()) != null
                                        && later.withId(field.id()).name().equals(field.name()))));
        int owner = style == Style.ON_CURRENT_CLASS && fitsCurrent ? number : release;
        if (part != Part.COLOR) {
            Class<Record> record = classes.get(nameOf(part, owner));
            type = field == null
                    ? type.droppedField(record, former.name())
                    : type.renamedField(record, former.name(), field.name());
        } else if (field != null) {
            type = type.renamedConstant(
                    (Enum<?>) build(part, owner, Map.of(HistoryModel.COLOR, (long) field.id())), former.name());
        }
    }

    long schemaId() {
        return EntitySchema.of(type).version().state.schema.id;
    }

    Command<Object, Object> write(Map<Integer, Long> value) {
        return (Command<Object, Object>) create("Write" + suffix, build(Part.OUTER, number, value));
    }

    Command<Object, Object> readState() {
        return (Command<Object, Object>) create("ReadState" + suffix);
    }

    Query<Object, Object> readRow() {
        return (Query<Object, Object>) create("ReadRow" + suffix);
    }

    private Object build(Part part, int release, Map<Integer, Long> value) {
        Version version = model.version(release, part);
        if (part == Part.COLOR) {
            String name = version.withId(value.get(HistoryModel.COLOR)).name();
            return Stream.of(classes.get(nameOf(part, release)).getEnumConstants())
                    .filter(constant -> constant.toString().equals(name))
                    .findAny()
                    .orElseThrow(() -> new IllegalArgumentException("an inexact copy lacks the constant " + name));
        }
        return create(
                nameOf(part, release),
                version.fields().stream().map(field -> build(field, value)).toArray());
    }

    private Object build(Field field, Map<Integer, Long> value) {
        Long content = value.get(field.id());
        return switch (field.type()) {
            case INT -> content.intValue();
            case LONG, BOXED -> content;
            case OPTIONAL -> Optional.ofNullable(content);
            case TEXT -> content == null ? null : content.toString();
            case NESTED -> build(Part.NESTED, number, value);
            case NESTED_LIST -> List.of(build(Part.NESTED, number, value));
            case COLOR -> build(Part.COLOR, number, value);
        };
    }

    Map<Integer, Long> parse(Object outer) {
        return parse(Part.OUTER, number, outer);
    }

    private Map<Integer, Long> parse(Part part, int release, Object object) {
        List<Field> fields = model.version(release, part).fields();
        Map<Integer, Long> value = new TreeMap<>();
        for (Field field : fields) {
            if (object instanceof Enum<?> constant) {
                if (field.name().equals(constant.name())) {
                    value.put(HistoryModel.COLOR, (long) field.id());
                }
                continue;
            }
            Object content = component(object, fields.indexOf(field));
            content = content instanceof Optional<?> optional
                    ? optional.orElse(null)
                    : content instanceof List<?> list
                            ? list.stream().findFirst().orElse(null)
                            : content;
            if (content instanceof Record || content instanceof Enum) {
                value.putAll(parse(content instanceof Enum ? Part.COLOR : Part.NESTED, number, content));
            } else if (content != null) {
                value.put(field.id(), Long.valueOf(content.toString()));
            }
        }
        return value;
    }

    private Object create(String name, Object... arguments) {
        try {
            return classes.get(name).getConstructors()[0].newInstance(arguments);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    static Object component(Object record, int index) {
        RecordComponent component =
                releaseOf(record).components.computeIfAbsent(record.getClass(), Class::getRecordComponents)[index];
        try {
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public String toString() {
        return "release " + number + " with declarations since " + oldest;
    }
}

package dev.coracle.internal.hosts;

import dev.coracle.StartException;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.catalogue.CatalogueState;
import dev.coracle.internal.catalogue.Declaration;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.GroupTraits;
import dev.coracle.internal.directory.DataDirectory;
import dev.coracle.internal.directory.ShapeFile;
import dev.coracle.internal.hosts.replicas.GroupPlan;
import dev.coracle.internal.hosts.replicas.KnownTypes;
import dev.coracle.internal.records.Shape;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.settings.TypeSettings;
import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A host's declarations, validated by creating one state machine for each. That state machine is reused for the first
 * start of its group.
 */
final class DeclaredGroups implements KnownTypes {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Declarations declarations;
    private final BiFunction<TypeSettings<?, ?, ?>, String, Settings<?, ?, ?>> newReplica;
    private final List<Declaration> entries = new ArrayList<>();
    private final Map<String, GroupPlan> plans = new TreeMap<>();
    private final Map<String, Integer> replicas = new TreeMap<>();
    private final Map<String, TypeSettings<?, ?, ?>> types = new TreeMap<>();
    private final Map<String, GroupTraits> traits = new TreeMap<>();

    /** Sample settings for each type, by type name, from which its codecs are checked. */
    private final Map<String, Settings<?, ?, ?>> samples = new TreeMap<>();

    private boolean hasEffects;

    /** The missing types that {@link #planFor} has already warned about. Used only on the root group's worker. */
    private final Set<String> missingTypes = new HashSet<>();

    /**
     * Validates a host's declarations.
     *
     * @param newReplica creates a replica's settings from its type and its group's name
     */
    DeclaredGroups(Declarations declarations, BiFunction<TypeSettings<?, ?, ?>, String, Settings<?, ?, ?>> newReplica) {
        this.declarations = declarations;
        this.newReplica = newReplica;
        declarations.all().forEach(this::add);
        declarations.types().forEach(type -> sample(type, type.name(), type.name()));
    }

    /** Creates the settings of one replica, and checks them against those of earlier types of the same name. */
    private Settings<?, ?, ?> sample(TypeSettings<?, ?, ?> type, String declaration, String group) {
        Settings<?, ?, ?> first = newReplica.apply(type, group);
        if (!shapeOf(first).equals(shapeOf(samples.computeIfAbsent(type.name(), name -> first)))) {
            throw new IllegalArgumentException("type: \"" + type.name() + "\" of \"" + declaration
                    + "\" has other codecs than an earlier type of that name; give it a name of its own");
        }
        if (replicas.computeIfAbsent(type.name(), name -> first.replicas) != first.replicas) {
            throw new IllegalArgumentException("type: \"" + type.name() + "\" of \"" + declaration
                    + "\" has another number of replicas than an earlier type of that name; give it a name of its own");
        }
        hasEffects |= first.hasEffects();
        types.putIfAbsent(type.name(), type);
        traits.putIfAbsent(type.name(), traitsOf(type, first));
        return first;
    }

    private static GroupTraits traitsOf(TypeSettings<?, ?, ?> type, Settings<?, ?, ?> replica) {
        return new GroupTraits(type.name(), replica.kind, replica.isOnDisk());
    }

    private void add(Declarations.Declared declared) {
        TypeSettings<?, ?, ?> type = declared.type();
        List<String> names = declared.groupNames();
        Settings<?, ?, ?> first = sample(type, declared.name(), names.get(0));
        entries.add(new Declaration(declared.name(), declared.shards(), traitsOf(type, first), 0));
        names.forEach(name -> plans.put(name, plan(type, name)));
        AtomicReference<@Nullable Settings<?, ?, ?>> spare = new AtomicReference<>(first);
        plans.put(
                names.get(0),
                new GroupPlan(
                        type,
                        () -> Objects.requireNonNullElseGet(
                                spare.getAndSet(null), () -> newReplica.apply(type, names.get(0)))));
    }

    private static Shape shapeOf(Settings<?, ?, ?> settings) {
        return Shape.of(settings.commands, settings.results, settings.stateCodec, settings.namedCodecs);
    }

    private GroupPlan plan(TypeSettings<?, ?, ?> type, String group) {
        return new GroupPlan(type, () -> newReplica.apply(type, group));
    }

    /** Returns the declarations in the form in which the catalogue records them. */
    List<Declaration> entries() {
        return List.copyOf(entries);
    }

    @Override
    public Map<String, Integer> replicas() {
        return replicas;
    }

    @Override
    public boolean hasEffects() {
        return hasEffects;
    }

    @Override
    public Map<String, GroupPlan> plans() {
        return plans;
    }

    @Override
    public @Nullable GroupTraits traitsOf(String type) {
        return traits.get(type);
    }

    @Override
    public boolean isRegistered(String type) {
        return declarations.types().stream().anyMatch(each -> each.name().equals(type));
    }

    @Override
    public @Nullable GroupPlan planFor(GroupRow row) {
        TypeSettings<?, ?, ?> type = types.get(row.traits().type());
        if (type != null) {
            return plan(type, row.name());
        }
        if (missingTypes.add(row.traits().type())) {
            LOG.warn(
                    "this host has no type \"{}\", so it does not run \"{}\" or other groups of that type",
                    row.traits().type(),
                    row.name());
        }
        return null;
    }

    /** Returns a description of how a declaration contradicts the catalogue, or null if none does. */
    @Nullable
    String conflict(CatalogueState state) {
        return entries.stream()
                .map(state::conflict)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /**
     * Checks that no type's codecs would misread the data directory, and returns the schema files by type name. Called
     * once.
     */
    Map<String, ShapeFile> checkShapes(Disk disk, DataDirectory directory) throws StartException, StorageException {
        Map<String, ShapeFile> shapes = new TreeMap<>();
        for (Map.Entry<String, Settings<?, ?, ?>> sample : samples.entrySet()) {
            ShapeFile shape = ShapeFile.ofType(disk, directory, sample.getKey());
            shape.check(sample.getValue());
            shapes.put(sample.getKey(), shape);
        }
        // Release the samples, which would otherwise keep their state machines in memory.
        samples.clear();
        return shapes;
    }
}

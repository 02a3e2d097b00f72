package dev.coracle.internal.hosts;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.FrameworkLogging;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.settings.GroupTypeSettings;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ImmutableGroupProperties;
import dev.coracle.internal.hosts.directory.GroupTypeSchemaFiles;
import dev.coracle.internal.hosts.replicas.GroupTypeRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaStartSettings;
import dev.coracle.internal.state.directory.DataDirectory;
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
 * The groups and group types that the application has declared on a host. Each declaration is validated by creating one
 * state machine, which is then reused when the group first starts.
 */
final class ValidatedGroupDeclarations implements GroupTypeRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(FrameworkLogging.NAME);

    private final GroupDeclarations declarations;
    private final BiFunction<GroupTypeSettings<?, ?, ?>, String, MemberConfiguration<?, ?, ?>> newReplica;
    private final List<GroupDeclaration> entries = new ArrayList<>();
    private final Map<String, ReplicaStartSettings> plans = new TreeMap<>();
    private final Map<String, Integer> replicas = new TreeMap<>();
    private final Map<String, GroupTypeSettings<?, ?, ?>> types = new TreeMap<>();
    private final Map<String, ImmutableGroupProperties> traits = new TreeMap<>();

    /**
     * The settings of one sample replica per group type, by type name. They are used to check that the type's codecs
     * can read the data directory.
     */
    private final Map<String, MemberConfiguration<?, ?, ?>> samples = new TreeMap<>();

    private boolean hasEffects;

    /**
     * The group types that the cluster uses but this host lacks, and about which {@link #planFor} has already logged a
     * warning. Used only on the root group's worker thread.
     */
    private final Set<String> missingTypes = new HashSet<>();

    /**
     * Validates the groups and group types that the application has declared on a host.
     *
     * @param newReplica creates the settings of a replica, given its group type and the group's name
     */
    ValidatedGroupDeclarations(
            GroupDeclarations declarations,
            BiFunction<GroupTypeSettings<?, ?, ?>, String, MemberConfiguration<?, ?, ?>> newReplica) {
        this.declarations = declarations;
        this.newReplica = newReplica;
        declarations.all().forEach(this::add);
        declarations.types().forEach(type -> sample(type, type.name(), type.name()));
    }

    /**
     * Creates the settings for one sample replica of a group type. Fails if a type with the same name was declared
     * earlier with other codecs or another number of replicas.
     */
    private MemberConfiguration<?, ?, ?> sample(GroupTypeSettings<?, ?, ?> type, String declaration, String group) {
        MemberConfiguration<?, ?, ?> first = newReplica.apply(type, group);
        if (!shapeOf(first).equals(shapeOf(samples.computeIfAbsent(type.name(), name -> first)))) {
            throw new IllegalArgumentException("type: \"" + type.name() + "\" of \"" + declaration
                    + "\" has different codecs than an earlier type of that name; give it a unique name");
        }
        if (replicas.computeIfAbsent(type.name(), name -> first.replicas) != first.replicas) {
            throw new IllegalArgumentException("type: \"" + type.name() + "\" of \"" + declaration
                    + "\" has a different number of replicas than an earlier type of that name; give it a unique name");
        }
        hasEffects |= first.hasEffects();
        types.putIfAbsent(type.name(), type);
        traits.putIfAbsent(type.name(), traitsOf(type, first));
        return first;
    }

    private static ImmutableGroupProperties traitsOf(
            GroupTypeSettings<?, ?, ?> type, MemberConfiguration<?, ?, ?> replica) {
        return new ImmutableGroupProperties(type.name(), replica.kind, replica.isOnDisk());
    }

    private void add(GroupDeclarations.Declared declared) {
        GroupTypeSettings<?, ?, ?> type = declared.type();
        List<String> names = declared.groupNames();
        MemberConfiguration<?, ?, ?> first = sample(type, declared.name(), names.get(0));
        entries.add(new GroupDeclaration(declared.name(), declared.shards(), traitsOf(type, first), 0));
        names.forEach(name -> plans.put(name, plan(type, name)));
        AtomicReference<@Nullable MemberConfiguration<?, ?, ?>> spare = new AtomicReference<>(first);
        plans.put(
                names.get(0),
                new ReplicaStartSettings(
                        type,
                        () -> Objects.requireNonNullElseGet(
                                spare.getAndSet(null), () -> newReplica.apply(type, names.get(0)))));
    }

    private static CodecSchema shapeOf(MemberConfiguration<?, ?, ?> settings) {
        return CodecSchema.of(settings.commands, settings.results, settings.stateCodec, settings.namedCodecs);
    }

    private ReplicaStartSettings plan(GroupTypeSettings<?, ?, ?> type, String group) {
        return new ReplicaStartSettings(type, () -> newReplica.apply(type, group));
    }

    /**
     * Returns this host's group declarations, converted to the form in which the cluster's catalogue of groups stores
     * them.
     */
    List<GroupDeclaration> entries() {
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
    public Map<String, ReplicaStartSettings> plans() {
        return plans;
    }

    @Override
    public @Nullable ImmutableGroupProperties traitsOf(String type) {
        return traits.get(type);
    }

    @Override
    public boolean isRegistered(String type) {
        return declarations.types().stream().anyMatch(each -> each.name().equals(type));
    }

    @Override
    public @Nullable ReplicaStartSettings planFor(GroupMetadata group) {
        GroupTypeSettings<?, ?, ?> type = types.get(group.traits().type());
        if (type != null) {
            return plan(type, group.name());
        }
        if (missingTypes.add(group.traits().type())) {
            LOG.warn(
                    "this host has no type \"{}\", so it does not run \"{}\" or other groups of that type",
                    group.traits().type(),
                    group.name());
        }
        return null;
    }

    /**
     * Compares this host's group declarations with the cluster's catalogue of groups. Returns a description of the
     * first contradiction, or null if there is none.
     */
    @Nullable
    String conflict(GroupCatalogueState state) {
        return entries.stream()
                .map(state::conflict)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /**
     * Checks for each group type that its codecs are compatible with the schemas with which the data directory was
     * written. Called once.
     */
    GroupTypeSchemaFiles checkShapes(Disk disk, DataDirectory directory) throws StartException, StorageException {
        GroupTypeSchemaFiles shapes = new GroupTypeSchemaFiles(disk, directory, samples);
        // Release the samples, which would otherwise keep their state machines in memory.
        samples.clear();
        return shapes;
    }
}

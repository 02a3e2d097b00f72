package dev.coracle.testkit.internal.run;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.QueryableStateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.world.World;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a group that is created at run time. Its state is a set of unique strings called marks, and each
 * result identifies the group that produced it.
 */
final class TenantStateMachine implements ActiveStateMachine<String, String>, QueryableStateMachine<String, String> {
    /** The replication factor of each group type. 0 means a replica on every host. */
    static final Map<String, Integer> TYPES = new TreeMap<>(Map.of("wide", 0, "small", 1, "tenant", 3));

    /** A parsed result of this state machine. */
    record Answer(long group, long cluster, Set<String> marks) {
        static Answer of(String result) {
            List<String> words = List.of(result.split(" ", -1));
            return new Answer(
                    Long.parseLong(words.get(0)),
                    Long.parseLong(words.get(1)),
                    Set.copyOf(words.subList(2, words.size())));
        }
    }

    private final TenantCommandChecker ledger;
    private final Set<String> marks = new TreeSet<>();
    private World.@Nullable Replica replica;

    private TenantStateMachine(TenantCommandChecker ledger) {
        this.ledger = ledger;
    }

    static GroupType<String, String, TenantStateMachine> type(String name, TenantCommandChecker ledger) {
        GroupType<String, String, TenantStateMachine> type = GroupType.of(
                        name, group -> new TenantStateMachine(ledger), Codec.utf8(), Codec.utf8())
                .snapshotEntries(8)
                .catchUpEntries(2);
        int replicas = Objects.requireNonNull(TYPES.get(name));
        return replicas == 0 ? type : type.replicas(replicas);
    }

    /** Returns the type name for a group: the group's own name if a type has that name, and otherwise "tenant". */
    static String typeOf(String group) {
        return TYPES.containsKey(group) ? group : "tenant";
    }

    void onStart(World.Replica started) {
        replica = started;
        ledger.onStart(started);
    }

    /**
     * Applies a command. A single word is added to this group's set. The command {@code send RECIPIENT WORD} sends the
     * word to another group.
     */
    @Override
    public String apply(String command, Effects<String> effects) {
        String[] words = command.split(" ", -1);
        if (words.length > 1) {
            effects.send(type(typeOf(words[1]), ledger).recipient(words[1]), words[2]);
        } else {
            ledger.onApplied(Objects.requireNonNull(replica), command, !marks.add(command));
        }
        return identity();
    }

    @Override
    public Optional<String> onReturned(Returned message) {
        return message.commandFor(type(typeOf(message.recipient()), ledger).recipient(message.recipient()))
                .map(TenantCommandChecker::returnOf);
    }

    @Override
    public String query(String question) {
        return identity() + " " + String.join(" ", marks);
    }

    private String identity() {
        return Objects.requireNonNull(replica).groupId() + " " + replica.clusterId();
    }

    @Override
    public PinnedState snapshot() {
        byte[] bytes = String.join(" ", marks).getBytes(StandardCharsets.UTF_8);
        return out -> out.write(bytes);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        if (ledger.isBroken(Objects.requireNonNull(replica))) {
            throw new IOException("the snapshot was made unreadable");
        }
        marks.clear();
        marks.addAll(List.of(new String(in.readAllBytes(), StandardCharsets.UTF_8).split(" ", -1)));
        marks.remove("");
    }
}

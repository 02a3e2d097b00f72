package dev.coracle.entities.simulation;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.scenarios.operations.BackupAttempt;
import dev.coracle.scenarios.operations.GroupLifecycleChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows the shards through the operator's changes. Guarded by the {@link Audit}. */
final class Lives {
    /** What a backup must have, and whether its shards must agree about their messages. */
    private record Contents(Map<Life, Past> pasts, boolean agrees) {}

    final Past empty = new Past();
    final List<Life> all = new ArrayList<>();
    final Map<String, Life> current = new TreeMap<>();
    private final Map<Long, Life> byCluster = new HashMap<>();
    private final Map<String, GroupLifecycleChange> changes = new HashMap<>();
    private final Map<BackupAttempt, Contents> backups = new HashMap<>();
    private int restores;

    /** How many shards the operator has created. */
    final AtomicInteger creations = new AtomicInteger();

    boolean hasDeletedCards;

    Life of(World.Replica replica) {
        return byCluster.computeIfAbsent(replica.clusterId(), id -> begin(replica));
    }

    private Life begin(World.Replica replica) {
        Life life =
                new Life(replica, changes.getOrDefault(replica.group(), new GroupLifecycleChange.Creation()), empty);
        Life before = current.get(life.name);
        all.add(life);
        if (life.origin instanceof GroupLifecycleChange.Recovery recovery) {
            life.inherited = before.upTo(recovery.commit());
            life.awaitsRelease = life.inherited.length > 0;
            life.moment = life;
        } else if (before != null && before.key > life.key) {
            // A host has learnt late of a restore that was repeated since.
            return life;
        } else if (life.origin instanceof GroupLifecycleChange.Restore restore) {
            Contents contents = backups.get(restore.backup());
            contents.pasts.forEach((source, past) -> {
                if (source.name.equals(restore.source())) {
                    life.inherited = past;
                }
            });
            // An empty shard may not have enabled its effects yet, and is then like a new one.
            life.awaitsRelease = !restore.publishes() && life.inherited.length > 0;
            life.isHeldCopy = !restore.publishes() && !restore.source().equals(life.name);
            life.moment = contents.agrees && restore.isOfAll() ? restores : life;
        } else if (changes.containsKey(life.name)) {
            life.moment = life;
        }
        current.put(life.name, life);
        return life;
    }

    boolean isCurrent(Life life) {
        return life.equals(current.get(life.name));
    }

    /** Whether the operator is deleting the shards of cards, or has not created them again yet. */
    boolean lacksCards() {
        String shard = Account.shardsOf(Account.CARDS).get(0);
        return changes.get(shard) instanceof GroupLifecycleChange.Deletion
                || (hasDeletedCards && !current.containsKey(shard));
    }

    Stream<Life> named(String name) {
        return all.stream().filter(life -> life.name.equals(name));
    }

    void beforeChange(String name, GroupLifecycleChange change) {
        changes.put(name, change);
        hasDeletedCards |= change instanceof GroupLifecycleChange.Deletion && Account.isCard(name);
        if (change instanceof GroupLifecycleChange.Restore restore && restore.isOfAll()) {
            restores++;
        }
    }

    void afterChange(String name) {
        if (changes.remove(name) instanceof GroupLifecycleChange.Creation) {
            creations.incrementAndGet();
        }
        named(name).forEach(life -> life.hasEnded = !isCurrent(life));
    }

    void beforeBackup(BackupAttempt backup) {
        backups.put(
                backup,
                new Contents(
                        current.values().stream().collect(Collectors.toMap(life -> life, Life::latest)),
                        backup.isOfOneMoment() && allAgree()));
    }

    void afterBackup(BackupAttempt backup) {
        Contents contents = backups.get(backup);
        contents.pasts.keySet().removeIf(life -> changes.containsKey(life.name) || !isCurrent(life));
        backups.put(backup, new Contents(contents.pasts, contents.agrees && allAgree()));
    }

    private boolean allAgree() {
        return current.values().stream().allMatch(life -> life.moment == null);
    }

    void onClusterLost() {
        all.forEach(life -> life.hasEnded = true);
        current.clear();
        byCluster.clear();
    }
}

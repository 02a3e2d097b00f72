package dev.coracle.entities.internal.leader;

import dev.coracle.entities.internal.format.RowKeys;
import dev.coracle.entities.internal.format.ShardRowPage;
import dev.coracle.entities.internal.format.StoredTask;
import dev.coracle.entities.internal.rows.RowSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Caches the status warnings that name suspended tasks. Only {@link #of} may be called outside the applier thread. */
final class SuspendedTaskWarnings {
    private static final int MAX_NAMED = 5;

    private volatile Map<String, String> byType = Map.of();

    /** The term in which the warnings were read, or 0 if they are outdated. */
    private long readTerm;

    void onWrite(byte[] key) {
        if (RowKeys.isInTaskQueue(key, StoredTask.Queue.SUSPENDED)) {
            readTerm = 0;
        }
    }

    void refresh(Set<String> types, RowSource applied, long term) {
        if (readTerm == term) {
            return;
        }
        Map<String, String> warnings = new HashMap<>();
        for (String type : types) {
            byte[] prefix = RowKeys.taskQueue(type, StoredTask.Queue.SUSPENDED);
            ShardRowPage first =
                    applied.list(prefix, RowKeys.end(prefix), false, MAX_NAMED, Long.MAX_VALUE, (key, row) -> row);
            String names = first.items().stream()
                    .map(item -> TaskOutcomeWriter.nameOf(item.value()))
                    .collect(Collectors.joining(", "));
            if (!names.isEmpty()) {
                warnings.put(
                        type,
                        "tasks of the type " + type
                                + " may be crashing leaders, and wait five minutes between attempts: " + names
                                + (first.hasMore() ? " and more" : "")
                                + ". List them with `coracle entities parked --failing-tasks`");
            }
        }
        byType = warnings;
        readTerm = term;
    }

    Optional<String> of(String type) {
        return Optional.ofNullable(byType.get(type));
    }
}

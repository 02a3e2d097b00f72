package dev.coracle.entities.internal.rule;

import dev.coracle.entities.Entity;
import dev.coracle.entities.internal.format.SchemaTaggedValue;
import dev.coracle.entities.internal.format.WorkCause;

/** Lets a simulation compare the idempotency keys of tasks as if their inputs were equal. */
public final class TaskKeyProbe {
    private TaskKeyProbe() {}

    /** Returns the key that the running command would give a task with a fixed input, or null if it derives no keys. */
    public static String keyForFixedInput(Entity<?> entity, String type, String name) {
        WorkCause cause = ((ChangeRecordingEntity<?>) entity).cause();
        return cause == null
                ? null
                : cause.taskKey(type, name, new SchemaTaggedValue(new byte[1])).toString();
    }
}

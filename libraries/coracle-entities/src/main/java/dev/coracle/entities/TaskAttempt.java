package dev.coracle.entities;

/**
 * Describes one attempt at a {@linkplain Task task} to its {@link TaskHandler}. Later versions may add record components,
 * so use the accessors rather than record patterns.
 *
 * @param entityKey the key of the entity that started the task
 * @param name the name that the entity gave the task
 * @param idempotencyKey a UUID that is equal for all attempts at this task, also after a crash or a restore, and that no
 *     other task has
 * @param number one more than the number of failed attempts. An attempt that a failover cut short is not counted
 */
public record TaskAttempt(String entityKey, String name, String idempotencyKey, int number) {}

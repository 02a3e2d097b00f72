/**
 * Entities: durable, replicated objects that have a key and a state, and are changed by transactional commands written
 * in ordinary Java. Start with {@link dev.coracle.entities.EntityType}.
 */
@NullMarked
package dev.coracle.entities;

import org.jspecify.annotations.NullMarked;

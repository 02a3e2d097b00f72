/** Entities: keys with a record as their state, whose commands are ordinary Java. Begin with {@link dev.coracle.entities.EntityType}. */
@NullMarked
package dev.coracle.entities;

import org.jspecify.annotations.NullMarked;

/** Runs the application's commands and queries, and implements the entity and table views that they use. */
@NullMarked
package dev.coracle.entities.internal.rule;

import org.jspecify.annotations.NullMarked;

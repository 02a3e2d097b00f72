/** Runs one of the application's commands or queries. */
@NullMarked
package dev.coracle.entities.internal.rule;

import org.jspecify.annotations.NullMarked;

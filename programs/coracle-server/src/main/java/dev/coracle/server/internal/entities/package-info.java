/** The output of the command {@code entities}. */
@NullMarked
package dev.coracle.server.internal.entities;

import org.jspecify.annotations.NullMarked;

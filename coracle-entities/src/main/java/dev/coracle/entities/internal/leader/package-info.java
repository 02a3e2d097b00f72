/** Makes batches, and answers queries and operators. */
@NullMarked
package dev.coracle.entities.internal.leader;

import org.jspecify.annotations.NullMarked;

/** The implementation of {@code Store}, and of its maps and counters. */
@NullMarked
package dev.coracle.store.internal.facade;

import org.jspecify.annotations.NullMarked;

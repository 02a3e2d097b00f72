/** A minimal state machine: a replicated counter. */
@NullMarked
package dev.coracle.examples.counter;

import org.jspecify.annotations.NullMarked;

/**
 * The demo of a sharded bank, which runs the entities of {@link dev.coracle.examples.ledger}.
 */
@NullMarked
package dev.coracle.examples.bank;

import org.jspecify.annotations.NullMarked;

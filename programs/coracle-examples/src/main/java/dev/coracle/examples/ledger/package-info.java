/**
 * The bank of {@code coracle demo bank}, written with entities. {@code Account} has the business logic; the other
 * classes run and check it.
 */
@NullMarked
package dev.coracle.examples.ledger;

import org.jspecify.annotations.NullMarked;

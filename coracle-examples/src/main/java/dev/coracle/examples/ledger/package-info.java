/** The bank of {@code coracle demo bank}, written with entities. {@code Account} has its rules; the rest runs and checks them. */
@NullMarked
package dev.coracle.examples.ledger;

import org.jspecify.annotations.NullMarked;

/**
 * The bank that runs through every operation, and its audit.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.bank;

import org.jspecify.annotations.NullMarked;

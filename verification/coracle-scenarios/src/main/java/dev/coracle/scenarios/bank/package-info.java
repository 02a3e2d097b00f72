/**
 * A simulated bank that keeps running during all administrative operations, and the audit that checks its money and
 * events.
 *
 * <p>Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.bank;

import org.jspecify.annotations.NullMarked;

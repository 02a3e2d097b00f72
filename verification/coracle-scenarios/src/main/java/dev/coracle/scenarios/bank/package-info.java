/**
 * A simulated bank that keeps running during all administrative operations, and the audit that checks its money and
 * events.
 */
@NullMarked
package dev.coracle.scenarios.bank;

import org.jspecify.annotations.NullMarked;

/**
 * Small helpers for member IDs, addresses, reply callbacks and logging.
 *
 * <p>May use the API's values and interfaces, and no other internal package. Internal: not covered by the API's
 * compatibility promise.
 */
@NullMarked
package dev.coracle.internal.base;

import org.jspecify.annotations.NullMarked;

/**
 * Status, activity and reports for operators.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code read} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.status;

import org.jspecify.annotations.NullMarked;

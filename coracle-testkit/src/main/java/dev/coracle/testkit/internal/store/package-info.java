/**
 * The users of a simulated store, and the checks of what they see. Begin with {@code Users}.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code application} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.testkit.internal.store;

import org.jspecify.annotations.NullMarked;

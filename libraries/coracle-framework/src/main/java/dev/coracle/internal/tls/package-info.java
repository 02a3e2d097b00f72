/**
 * Keys, certificates and the roles that they grant.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code status} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.tls;

import org.jspecify.annotations.NullMarked;

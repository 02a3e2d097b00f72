/** Keys, certificates and the roles that they grant. */
@NullMarked
package dev.coracle.internal.tls;

import org.jspecify.annotations.NullMarked;

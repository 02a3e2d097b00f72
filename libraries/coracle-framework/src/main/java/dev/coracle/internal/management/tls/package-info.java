/** Keys, certificates and the roles that they grant. */
@NullMarked
package dev.coracle.internal.management.tls;

import org.jspecify.annotations.NullMarked;

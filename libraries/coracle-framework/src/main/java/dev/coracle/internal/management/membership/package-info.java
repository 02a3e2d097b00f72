/** Membership changes (joining, promotion and removal), address changes, and leadership transfer. */
@NullMarked
package dev.coracle.internal.management.membership;

import org.jspecify.annotations.NullMarked;

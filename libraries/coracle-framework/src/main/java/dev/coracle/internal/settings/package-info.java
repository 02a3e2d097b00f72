/** A member's settings and their validation. */
@NullMarked
package dev.coracle.internal.settings;

import org.jspecify.annotations.NullMarked;

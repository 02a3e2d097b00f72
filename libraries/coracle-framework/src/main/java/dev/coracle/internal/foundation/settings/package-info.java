/** A member's settings and their validation. */
@NullMarked
package dev.coracle.internal.foundation.settings;

import org.jspecify.annotations.NullMarked;

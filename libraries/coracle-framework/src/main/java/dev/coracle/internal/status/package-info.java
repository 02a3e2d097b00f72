/** Status, activity and reports for operators. */
@NullMarked
package dev.coracle.internal.status;

import org.jspecify.annotations.NullMarked;

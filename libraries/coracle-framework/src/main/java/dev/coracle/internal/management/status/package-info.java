/** Status, activity and reports for operators. */
@NullMarked
package dev.coracle.internal.management.status;

import org.jspecify.annotations.NullMarked;

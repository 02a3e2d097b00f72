/** What {@code Inspector} is made of: finding a log on disk, and printing its entries and its metadata. */
@NullMarked
package dev.coracle.internal.inspect;

import org.jspecify.annotations.NullMarked;

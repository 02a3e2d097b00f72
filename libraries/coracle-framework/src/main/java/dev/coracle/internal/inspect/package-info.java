/** The implementation of {@code Inspector}: finding a log on disk, and printing its entries and metadata. */
@NullMarked
package dev.coracle.internal.inspect;

import org.jspecify.annotations.NullMarked;

/** The bytes of entries, calls and rows. All records here are formats of {@code Codec.records}, and follow its rules for changes. */
@NullMarked
package dev.coracle.entities.internal.format;

import org.jspecify.annotations.NullMarked;

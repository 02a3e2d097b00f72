/**
 * The binary formats of log entries, requests and rows. All records here are encoded by {@code Codec.records}, so
 * changes must follow its compatibility rules.
 */
@NullMarked
package dev.coracle.entities.internal.format;

import org.jspecify.annotations.NullMarked;

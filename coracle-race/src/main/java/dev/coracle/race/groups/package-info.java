/** Hosts with many groups: {@code race groups}. */
@NullMarked
package dev.coracle.race.groups;

import org.jspecify.annotations.NullMarked;

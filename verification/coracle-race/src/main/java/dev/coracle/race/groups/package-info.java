/** The {@code race groups} benchmark, which measures hosts with many groups. */
@NullMarked
package dev.coracle.race.groups;

import org.jspecify.annotations.NullMarked;

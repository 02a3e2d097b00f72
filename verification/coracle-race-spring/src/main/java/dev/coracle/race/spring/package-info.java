/** The two Spring Boot services that {@code race spring} compares. */
@NullMarked
package dev.coracle.race.spring;

import org.jspecify.annotations.NullMarked;

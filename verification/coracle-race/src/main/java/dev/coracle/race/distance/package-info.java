/** A benchmark of each kind of request on a slow network and disk, compared with the latency that they allow. */
@NullMarked
package dev.coracle.race.distance;

import org.jspecify.annotations.NullMarked;

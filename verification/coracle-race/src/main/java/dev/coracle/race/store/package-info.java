/** The {@code race store} benchmark, which compares the store with etcd and Curator. */
@NullMarked
package dev.coracle.race.store;

import org.jspecify.annotations.NullMarked;

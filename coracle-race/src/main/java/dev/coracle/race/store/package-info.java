/** The store beside etcd and Curator: {@code race store}. */
@NullMarked
package dev.coracle.race.store;

import org.jspecify.annotations.NullMarked;

/** Watch streams, which deliver the events of the store's history. */
@NullMarked
package dev.coracle.etcd.internal.watch;

import org.jspecify.annotations.NullMarked;

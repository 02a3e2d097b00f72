/** The listening sockets and their threads. */
@NullMarked
package dev.coracle.etcd.internal.port;

import org.jspecify.annotations.NullMarked;

/** The listening sockets, their threads, and protocol detection. */
@NullMarked
package dev.coracle.etcd.internal.port;

import org.jspecify.annotations.NullMarked;

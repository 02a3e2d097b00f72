/** etcd's services, as requests to the store. */
@NullMarked
package dev.coracle.etcd.internal.service;

import org.jspecify.annotations.NullMarked;

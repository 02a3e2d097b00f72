/** The services, task handlers and task threads that the shards on one host share. */
@NullMarked
package dev.coracle.entities.internal.services;

import org.jspecify.annotations.NullMarked;

/** What {@code torture --hosts} runs in each process: a host with a sharded map. */
@NullMarked
package dev.coracle.cli.torture.host;

import org.jspecify.annotations.NullMarked;

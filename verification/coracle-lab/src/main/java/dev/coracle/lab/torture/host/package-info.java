/** The program that {@code torture --hosts} runs in each process: a host with a sharded key-value map. */
@NullMarked
package dev.coracle.lab.torture.host;

import org.jspecify.annotations.NullMarked;

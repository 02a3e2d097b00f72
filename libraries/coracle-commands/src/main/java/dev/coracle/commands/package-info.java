/**
 * Provides the commands {@code cluster}, {@code describe} and {@code wal}, which any application that uses picocli can
 * add to its command line.
 *
 * <pre>{@code
 * new CommandLine(new MyApplication())
 *         .addSubcommand(new ClusterCommand())
 *         .addSubcommand(new DescribeCommand(new Inspector<>(codec, formatter)))
 *         .addSubcommand(new WalCommand())
 *         .execute(arguments);
 * }</pre>
 */
@NullMarked
package dev.coracle.commands;

import org.jspecify.annotations.NullMarked;

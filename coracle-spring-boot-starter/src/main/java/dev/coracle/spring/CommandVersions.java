package dev.coracle.spring;

import dev.coracle.RaftBuilder;

/**
 * A bean that tells which {@code coracle.application-version} a command needs. It applies to the member and to clients with
 * this type of commands, as {@link RaftBuilder#commandVersion} describes.
 *
 * <pre>{@code
 * @Bean
 * CommandVersions<Command> versions() {
 *     return command -> command instanceof Cancel ? 2 : 0;
 * }
 * }</pre>
 *
 * @param <C> the commands
 */
@FunctionalInterface
public interface CommandVersions<C> {
    /** The first version that can apply a command, or 0 if all can. Must be fast and thread-safe. */
    int neededBy(C command);
}

package dev.coracle.spring;

import dev.coracle.RaftBuilder;

/**
 * A bean that returns the minimum {@code coracle.application-version} needed to apply each command. The bean is used by
 * the application's Raft member, and by clients with the same command type. See {@link RaftBuilder#commandVersion}.
 *
 * <pre>{@code
 * @Bean
 * CommandVersions<Command> versions() {
 *     return command -> command instanceof Cancel ? 2 : 0;
 * }
 * }</pre>
 *
 * @param <C> the command type
 */
@FunctionalInterface
public interface CommandVersions<C> {
    /**
     * Returns the first application version that can apply a command, or 0 if every version can. Must be fast and
     * thread-safe.
     */
    int neededBy(C command);
}

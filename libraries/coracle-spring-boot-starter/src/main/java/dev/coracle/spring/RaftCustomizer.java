package dev.coracle.spring;

import dev.coracle.RaftBuilder;
import dev.coracle.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * A callback that customizes the member's builder, for settings that have no {@code coracle.*} property. All beans of
 * this type are applied in order, after the properties and before the member starts, so they can override the
 * properties.
 *
 * <pre>{@code
 * @Bean
 * RaftCustomizer<Long, Long, Counter> readableCommands() {
 *     return builder -> builder.formatter(command -> "add " + command);
 * }
 * }</pre>
 *
 * @param <C> the command type
 * @param <R> the result type
 * @param <S> the state machine type
 */
@FunctionalInterface
public interface RaftCustomizer<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /** Customizes the builder of the member that is about to start. */
    void customize(RaftBuilder<C, R, S> builder);
}

package dev.coracle.testkit;

import dev.coracle.Codec;
import dev.coracle.Consistency;
import dev.coracle.StateMachine;
import dev.coracle.testkit.history.Model;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A state machine and the actions of its clients, to be run by a {@link Simulation}. An implementation must be
 * deterministic: if it reads a clock or has its own source of randomness, a seed does not give the same run twice.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results of commands and queries
 * @param <S> the type of the state machine
 */
public interface Workload<C, R extends @Nullable Object, S extends StateMachine<C, R>> {
    /**
     * One action of a client: either a command or a query.
     *
     * @param input a value that describes the action, for the {@link Workload#model} and for error messages
     * @param command the command, or null if the action is a query
     * @param query the query, or null if the action is a command
     * @param consistency the consistency with which a query reads
     */
    record Action<C, R extends @Nullable Object, S>(
            Object input,
            @Nullable C command,
            @Nullable Function<? super S, ? extends R> query,
            Consistency consistency) {
        /** Returns an action that proposes a command. The linearizability model gets the same command as its input. */
        public static <C, R extends @Nullable Object, S> Action<C, R, S> command(C command) {
            return new Action<>(command, command, null, Consistency.LINEARIZABLE);
        }

        /** Returns a linearizable query, which sees every command that was acknowledged before it. */
        public static <C, R extends @Nullable Object, S> Action<C, R, S> query(
                Object input, Function<? super S, ? extends R> query) {
            return new Action<>(input, null, query, Consistency.LINEARIZABLE);
        }

        /** Returns a stale query. Such a query reads one member's current state, which may lack the latest commands. */
        public static <C, R extends @Nullable Object, S> Action<C, R, S> staleQuery(
                Object input, Function<? super S, ? extends R> query) {
            return new Action<>(input, null, query, Consistency.STALE);
        }
    }

    /** Creates an empty state machine. The simulation calls this method each time that a member starts. */
    S newMachine();

    /** Returns the codec for commands. */
    Codec<C> commands();

    /** Returns the codec for the results that the state machine returns. */
    Codec<R> results();

    /** Returns the next action of a client. All random choices must come from {@code random}. */
    Action<C, R, S> next(RandomGenerator random);

    /** Returns the queries that every member must answer after the cluster has recovered. By default there are none. */
    default List<Action<C, R, S>> lastQueries() {
        return List.of();
    }

    /**
     * Returns the model against which the history of the clients' actions is checked for linearizability. The default
     * is null, which turns that check off. The simulation then only compares the members' results and states with each
     * other.
     */
    default @Nullable Model<?, Object, R> model() {
        return null;
    }
}

/**
 * Checks that the answers of a replicated object are linearizable: a single object that runs one operation at a time
 * could have given them. Record the calls and answers in a {@link dev.coracle.testkit.history.History}, specify the
 * object in a {@link dev.coracle.testkit.history.Model}, and pass both to {@link
 * dev.coracle.testkit.history.LinearizabilityChecker}:
 *
 * <pre>{@code
 * History<Register.Input<String>, Object> history = new History<>();
 * int write = history.invoke("c1", Register.write("a"), 10);
 * history.ok(write, null, 20);
 * int read = history.invoke("c2", Register.read(), 30);
 * history.ok(read, null, 40);
 *
 * CheckResult<Register.Input<String>, Object> result = LinearizabilityChecker.check(new Register<>(), history);
 * if (result.verdict() != Verdict.LINEARIZABLE) {
 *     throw new AssertionError(result);
 * }
 * }</pre>
 *
 * <p>That history is wrong, and the result prints why:
 *
 * <pre>{@code
 * not linearizable: 2 of 2 operations are enough
 *   c1  10..20  |--|        write a -> ok
 *   c2  30..40        |--|  read -> null
 * The initial state is null. No ordering is linearizable, whether or not other operations took effect.
 * The furthest that any gets: from null, write a -> ok, then not read -> null, since the answer there is a.
 * }</pre>
 *
 * <p>{@link dev.coracle.testkit.history.HistoryPicture} draws the offending operations and those concurrent with them
 * as HTML.
 *
 * <p>The checker uses no clock, thread or randomness, so the same history gets the same result in any JVM.
 */
@NullMarked
package dev.coracle.testkit.history;

import org.jspecify.annotations.NullMarked;

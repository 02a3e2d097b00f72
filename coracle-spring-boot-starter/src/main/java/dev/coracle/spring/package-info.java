/**
 * A member of a Raft cluster in a Spring Boot application: a bean that is a {@link dev.coracle.StateMachine} and the
 * properties below {@code coracle.} are enough for a bean of type {@link dev.coracle.Raft}. Those below {@code
 * coracle.store.} are enough for a {@link dev.coracle.store.Store}.
 */
@NullMarked
package dev.coracle.spring;

import org.jspecify.annotations.NullMarked;

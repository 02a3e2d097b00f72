/**
 * Spring Boot auto-configuration for Coracle. A {@link dev.coracle.StateMachine} bean and the {@code coracle.*}
 * properties are enough to get a {@link dev.coracle.Raft} bean. The {@code coracle.store.*} properties are enough to
 * get a {@link dev.coracle.store.Store} bean.
 */
@NullMarked
package dev.coracle.spring;

import org.jspecify.annotations.NullMarked;

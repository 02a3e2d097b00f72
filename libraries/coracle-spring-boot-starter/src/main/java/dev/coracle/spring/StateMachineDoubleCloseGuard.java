package dev.coracle.spring;

import dev.coracle.DiskStateMachine;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Prevents Spring from calling {@link DiskStateMachine#close} as a bean's destroy method. The member closes the state
 * machine itself, and closing a native storage engine twice may crash the JVM.
 */
final class StateMachineDoubleCloseGuard implements MergedBeanDefinitionPostProcessor {
    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {
        if (DiskStateMachine.class.isAssignableFrom(type)) {
            definition.registerExternallyManagedDestroyMethod("close");
        }
    }
}

package dev.coracle.spring;

import dev.coracle.DiskStateMachine;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Keeps Spring from calling {@link DiskStateMachine#close} as a bean's destroy method. The member closes the machine, and a
 * second call on a native engine may crash the JVM.
 */
final class DiskMachineBeans implements MergedBeanDefinitionPostProcessor {
    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {
        if (DiskStateMachine.class.isAssignableFrom(type)) {
            definition.registerExternallyManagedDestroyMethod("close");
        }
    }
}

package dev.coracle.spring;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;

/**
 * Tells the application's host and members whether the context is running, which it is from the end of its refresh until
 * it begins to stop or close. Stopping blocks until the leaderships have been handed over.
 */
final class ApplicationStateReporter implements SmartLifecycle, ApplicationListener<ApplicationContextEvent>, Ordered {
    enum State {
        STARTING,
        RUNNING,
        HANDING_OVER,
        STOPPED
    }

    private final ConfigurableApplicationContext context;
    private final List<Function<Boolean, CompletableFuture<?>>> members = new CopyOnWriteArrayList<>();
    private volatile State state = State.STARTING;

    ApplicationStateReporter(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** Returns the reporter. Do not inject it: it depends on lifecycle beans, so that would change the order of destruction. */
    static ApplicationStateReporter of(BeanFactory beans) {
        return beans.getBean(ApplicationStateReporter.class);
    }

    /** Adds the {@code setApplicationRunning} method of a host or member. */
    void add(Function<Boolean, CompletableFuture<?>> member) {
        members.add(member);
        var unused = member.apply(isRunning());
    }

    State state() {
        return state;
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        // Ignore child contexts, such as the management server's context.
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        if (event instanceof ContextRefreshedEvent && state == State.STARTING) {
            dependOnOwnPhase();
            report(State.RUNNING);
        } else if (event instanceof ContextClosedEvent) {
            stop();
        }
    }

    /**
     * Makes this bean the first to stop and the last to restart. {@code context.stop()} publishes no event in advance, and
     * no phase is higher than the default one.
     */
    private void dependOnOwnPhase() {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        String ownName = beans.getBeanNamesForType(ApplicationStateReporter.class, false, false)[0];
        for (String name : beans.getBeanNamesForType(SmartLifecycle.class, false, false)) {
            if (!name.equals(ownName)
                    && beans.getSingleton(name) instanceof SmartLifecycle bean
                    && bean.getPhase() == getPhase()) {
                beans.registerDependentBean(name, ownName);
            }
        }
    }

    @Override
    public void start() {
        if (state == State.STOPPED) {
            report(State.RUNNING);
        }
    }

    @Override
    public void stop() {
        if (state == State.RUNNING) {
            report(State.HANDING_OVER);
        }
        state = State.STOPPED;
    }

    private void report(State next) {
        state = next;
        List<CompletableFuture<?>> handovers = members.stream()
                .<CompletableFuture<?>>map(member -> member.apply(isRunning()))
                .toList();
        if (next == State.HANDING_OVER) {
            handovers.forEach(CompletableFuture::join);
        }
    }

    @Override
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    /** Hands over before the application's own shutdown listeners release any resources. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}

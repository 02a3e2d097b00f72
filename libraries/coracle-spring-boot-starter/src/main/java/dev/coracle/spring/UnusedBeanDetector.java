package dev.coracle.spring;

import dev.coracle.Codec;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftClient;
import dev.coracle.RaftHost;
import dev.coracle.RaftListener;
import dev.coracle.RequestObserver;
import dev.coracle.StateMachine;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.node.StorageObserver;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;

/**
 * Finds beans that the application has defined for Coracle's Spring Boot starter, such as codecs and state machines,
 * but that nothing uses.
 */
record UnusedBeanDetector(
        AutoConfiguredComponents parts, ConfigurableListableBeanFactory beans, Environment environment) {
    private static final String FOR_MACHINE = "it is for the state machine bean; a GroupType has a method instead";
    private static final String FOR_HOST = "the starter runs no host; set coracle.host.enabled";

    /**
     * The bean types through which an application configures or uses Coracle directly. The dependencies of such beans,
     * such as an injected codec, are not reported as unused, because the application presumably passes them to Coracle
     * itself.
     */
    private static final List<Class<?>> USERS = List.of(
            Raft.class,
            RaftHost.class,
            RaftClient.class,
            HostClient.class,
            GroupType.class,
            RaftCustomizer.class,
            RaftHostCustomizer.class);

    List<String> warnings() {
        if (AutoConfiguredComponents.isTurnedOff(RaftProperties.PREFIX, environment)) {
            return List.of();
        }
        boolean runs = parts.member() || parts.host();
        boolean hostDecided = parts.host() || AutoConfiguredComponents.isTurnedOff(HostProperties.PREFIX, environment);
        return Stream.of(
                        check(
                                StateMachine.class,
                                name -> isInjected(name) || !beans.isSingleton(name),
                                "the starter runs only the single or primary bean of that type"),
                        check(
                                Codec.class,
                                name -> isInjected(name) || fitsCommands(name),
                                "no state machine bean has commands or results of its type"),
                        check(CommandVersions.class, this::fitsCommands, FOR_MACHINE),
                        check(
                                AddsNoEffects.class,
                                name -> parts.machine() && machine() instanceof ActiveStateMachine,
                                "it is for an ActiveStateMachine bean; a GroupType has a method instead"),
                        check(RaftListener.class, name -> parts.machine(), FOR_MACHINE),
                        check(
                                RaftCustomizer.class,
                                name -> parts.member(),
                                "it is for the member of a state machine bean, and not for a host or a store"),
                        check(GroupType.class, name -> hostDecided || isInjected(name), FOR_HOST),
                        check(RaftHostCustomizer.class, name -> hostDecided, FOR_HOST),
                        check(PublisherBean.class, name -> runs, "the starter runs no state machine bean and no host"),
                        check(
                                StorageObserver.class,
                                name -> runs && isChosen(StorageObserver.class, name),
                                "a host, or the member of a state machine bean, uses the single or primary bean of that type"),
                        check(
                                RequestObserver.class,
                                name -> (runs || parts.client() || parts.store())
                                        && isChosen(RequestObserver.class, name),
                                "it applies only to members and clients that the starter creates, if it is the single or"
                                        + " primary bean of that type"))
                .flatMap(List::stream)
                .toList();
    }

    private List<String> check(Class<?> kind, Predicate<String> isUsed, String reason) {
        return Stream.of(beans.getBeanNamesForType(kind, true, false))
                .filter(name -> !isOfStarter(name) && !isUsed.test(name) && !isPassedOn(name))
                .map(name ->
                        "the starter does not use the bean " + name + " as " + kind.getSimpleName() + ": " + reason)
                .toList();
    }

    private static boolean isOfStarter(String name) {
        return name.equals("coracleMemberObserver") || name.equals("coracleRequestObserver");
    }

    private boolean isInjected(String name) {
        return DestroyedBeanTracker.isInjected(name, beans);
    }

    private boolean isPassedOn(String name) {
        return Stream.of(beans.getDependentBeans(name))
                .filter(beans::containsBean)
                .anyMatch(user -> USERS.stream().anyMatch(type -> beans.isTypeMatch(user, type)));
    }

    private boolean isChosen(Class<?> kind, String name) {
        return beans.getBeanNamesForType(kind, true, false).length == 1
                || (beans.containsBeanDefinition(name)
                        && beans.getBeanDefinition(name).isPrimary());
    }

    /**
     * Returns whether the named codec or {@code CommandVersions} bean may be used for the application's commands or
     * results. Always returns true if the application has a Coracle client, because this class cannot find out which
     * command and result types a client uses.
     */
    private boolean fitsCommands(String name) {
        return parts.client() || (parts.machine() && new CodecResolver(beans, machine()).takes(name));
    }

    private StateMachine<?, ?> machine() {
        return beans.getBean(StateMachine.class);
    }
}

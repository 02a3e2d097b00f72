package dev.coracle.spring;

import dev.coracle.Codec;
import dev.coracle.StateMachine;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/**
 * Finds the codecs for a state machine's commands and results: the application's {@code Codec} beans if there are any,
 * and otherwise the built-in codecs for those types.
 */
final class CodecResolver {
    private final ListableBeanFactory beans;
    private final ResolvableType types;
    private final String owner;
    private final String advice;

    /**
     * Creates a resolver for a generic type such as {@code StateMachine<C, R>}. The first two type arguments must be
     * the command type and the result type.
     *
     * @param owner the name of the class or injection point that has the generic type, for error messages
     * @param advice the remedy to suggest in the error message if a type argument cannot be resolved
     */
    CodecResolver(ListableBeanFactory beans, ResolvableType types, String owner, String advice) {
        this.beans = beans;
        this.types = types;
        this.owner = owner;
        this.advice = advice;
    }

    CodecResolver(ConfigurableListableBeanFactory beans, StateMachine<?, ?> machine) {
        this(
                beans,
                typeOf(beans, machine),
                ClassUtils.getUserClass(machine).getName(),
                "name it in the return type of the @Bean method, or in a subclass");
    }

    /**
     * Resolves the state machine's type arguments. For a generic class such as {@code ValueStateMachine}, they come
     * from the bean definition.
     */
    private static ResolvableType typeOf(ConfigurableListableBeanFactory beans, StateMachine<?, ?> machine) {
        ResolvableType ofClass = ResolvableType.forClass(StateMachine.class, ClassUtils.getUserClass(machine));
        boolean isOpen = ofClass.resolveGeneric(0) == null || ofClass.resolveGeneric(1) == null;
        for (String name : beans.getBeanNamesForType(StateMachine.class)) {
            if (isOpen && machine.equals(beans.getSingleton(name)) && beans.containsBeanDefinition(name)) {
                return beans.getMergedBeanDefinition(name).getResolvableType().as(StateMachine.class);
            }
        }
        return ofClass;
    }

    Codec<Object> commands() {
        return find(0, "commands", false);
    }

    Codec<Object> results() {
        return find(1, "results", true);
    }

    /**
     * Returns the result codec for a client, without the {@code Codec.nullable} wrapper. The client adds the wrapper
     * later if the members report that they use it.
     */
    Codec<Object> plainResults() {
        return find(1, "results", false);
    }

    /** Returns a provider of the {@link CommandVersions} bean for this command type. */
    ObjectProvider<CommandVersions<Object>> versions() {
        return beans.getBeanProvider(ResolvableType.forClassWithGenerics(CommandVersions.class, types.getGeneric(0)));
    }

    /** Returns the {@link CommandVersions} bean for a member's state machine, or null if there is none. */
    @Nullable
    CommandVersions<Object> versionsOfMember(RaftProperties properties) {
        CommandVersions<Object> versions = versions().getIfAvailable();
        if (versions == null && properties.client() == null) {
            refuseOthers(CommandVersions.class);
        }
        return versions;
    }

    /**
     * Returns the predicate of the {@link AddsNoEffects} bean, or one that is always false if there is no such bean.
     */
    Predicate<Object> addsNoEffects() {
        AddsNoEffects<Object> bean = beans.<AddsNoEffects<Object>>getBeanProvider(
                        ResolvableType.forClassWithGenerics(AddsNoEffects.class, types.getGeneric(0)))
                .getIfAvailable();
        if (bean == null) {
            refuseOthers(AddsNoEffects.class);
            return command -> false;
        }
        return bean::test;
    }

    /**
     * Returns whether the starter uses the named bean for this state machine: as its command codec, as its result
     * codec, or as its {@link CommandVersions}.
     */
    boolean takes(String bean) {
        return Stream.of(
                        ResolvableType.forClassWithGenerics(Codec.class, types.getGeneric(0)),
                        ResolvableType.forClassWithGenerics(Codec.class, types.getGeneric(1)),
                        ResolvableType.forClassWithGenerics(CommandVersions.class, types.getGeneric(0)))
                .anyMatch(type -> beans.isTypeMatch(bean, type));
    }

    /**
     * Throws if the application has declared a bean of the given class for the wrong command type. The caller has found
     * no bean for the right command type, so any bean of that class is a mistake. If ignored, the mistake would stay
     * hidden until an upgrade or an outage.
     */
    private void refuseOthers(Class<?> kind) {
        String[] names = beans.getBeanNamesForType(kind);
        if (names.length > 0) {
            throw new IllegalArgumentException("the bean " + names[0] + " does not match the commands of " + owner
                    + ": declare it as " + kind.getSimpleName() + "<" + types.getGeneric(0) + ">");
        }
    }

    /**
     * Returns the codec for the command type or the result type.
     *
     * @param parameter the type's position among the type parameters of {@link StateMachine}: 0 for commands, 1 for
     *     results
     * @param nullable whether to wrap a built-in codec so that it supports null, a common result of commands
     */
    @SuppressWarnings("unchecked") // The bean was looked up by its generic type, so the cast is safe.
    private Codec<Object> find(int parameter, String role, boolean nullable) {
        ResolvableType type = types.getGeneric(parameter);
        Class<?> values = type.resolve();
        if (values == null) {
            throw new IllegalArgumentException(owner + " does not specify the type of its " + role + ": " + advice);
        }
        Codec<?> bean = beans.<Codec<?>>getBeanProvider(ResolvableType.forClassWithGenerics(Codec.class, type))
                .getIfAvailable();
        if (bean != null) {
            return (Codec<Object>) bean;
        }
        if (values == Void.class) {
            return (Codec<Object>) (Codec<?>) Codec.nothing();
        }
        Codec<Object> own = (Codec<Object>) ownCodec(values, type, role);
        return nullable ? (Codec<Object>) (Codec<?>) Codec.nullable(own) : own;
    }

    private static Codec<?> ownCodec(Class<?> values, ResolvableType type, String role) {
        if (values == String.class) {
            return Codec.utf8();
        }
        if (values == Long.class) {
            return Codec.int64();
        }
        if (values == Integer.class) {
            return Codec.int32();
        }
        if (values == byte[].class) {
            return Codec.bytes();
        }
        try {
            return Codec.records(values);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the " + role + " of the state machine need a bean of type Codec<" + type
                    + ">, because the framework has no codec for them: " + e.getMessage());
        }
    }
}

package dev.coracle.scenarios;

import dev.coracle.effects.Once;
import dev.coracle.testkit.internal.check.CallDeadlineChecker;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Names the public instance methods of types as {@link CallDeadlineChecker} does. */
final class PublicCalls {
    private PublicCalls() {}

    /**
     * Returns a list and not a set, so that two overloads with the same number of parameters show up as a missing call.
     */
    static List<String> of(Class<?>... types) {
        return Stream.of(types)
                .flatMap(type -> Stream.of(type.getMethods())
                        .filter(method -> method.getDeclaringClass() != Object.class)
                        .filter(method -> !Modifier.isStatic(method.getModifiers()) && !method.isBridge())
                        .map(method -> type.getSimpleName() + "." + method.getName() + "/" + method.getParameterCount()
                                + (isShortKeyed(method) ? " with a key" : "")
                                + (List.of(method.getParameterTypes()).contains(Path.class) ? " to a file" : "")))
                .toList();
    }

    /** Tells it from the overload with a timeout. */
    private static boolean isShortKeyed(Method method) {
        return method.getParameterCount() == 2 && method.getParameterTypes()[1] == Once.class;
    }
}

package dev.coracle.cli.manual;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the types that a release's manual shows, and those that their Javadoc leads to, with this build. */
final class DocumentedApi {
    private static final Pattern OWN_TYPE = Pattern.compile("(dev\\.coracle\\.[\\w.$]*\\w)");

    /** Packages that no module exports to applications, and the types that the Javadoc hides. */
    private static final Pattern HIDDEN = Pattern.compile(".*\\.(internal|mutants)\\..*"
            + "|dev\\.coracle\\.(raft|wal)\\.[a-z]+\\..*|dev\\.coracle\\.node\\.(host|text|transport)\\..*"
            + "|.*\\.(World|Network|Caller|GroupService|(Deciding|SchemaRecording)StateMachine|Codec\\$Shaped)\\b.*");

    /** The methods that the Javadoc hides, although their types are visible. */
    private static final Pattern HIDDEN_METHOD =
            Pattern.compile(".* dev\\.coracle\\.(Raft[\\w$]*\\.request(Observer|Timeout)\\(\\)"
                    + "|(RaftHostBuilder\\.attachment|Codec\\.ofShape)\\(.*)");

    /**
     * A change that can break a program.
     *
     * @param name the type or {@code Type.member}, as the changelog names it
     */
    record Break(String name, String change) {}

    private DocumentedApi() {}

    /** Returns the public types among {@code classNames} that {@code words} name, and those in their signatures. */
    static Set<Class<?>> types(ClassLoader release, Collection<String> classNames, Set<String> words)
            throws ClassNotFoundException {
        Deque<String> pending = classNames.stream()
                .filter(name -> words.containsAll(List.of(shortName(name).split("\\."))))
                .collect(Collectors.toCollection(ArrayDeque::new));
        Set<Class<?>> types = new HashSet<>();
        while (!pending.isEmpty()) {
            String name = pending.pop();
            if (HIDDEN.matcher(name).matches()) {
                continue;
            }
            Class<?> type = Class.forName(name, false, release);
            if (Modifier.isPublic(type.getModifiers()) && types.add(type)) {
                members(type).forEach(member -> pending.addAll(Page.matches(OWN_TYPE, typesOf(member))));
            }
        }
        return types;
    }

    /** Returns what a program that uses or implements the released type would miss in the current one. */
    static List<Break> breaks(Class<?> released, ClassLoader current) {
        String name = shortName(released.getName());
        try {
            return breaks(name, released, Class.forName(released.getName(), false, current));
        } catch (ClassNotFoundException e) {
            return List.of(new Break(name, "removed"));
        }
    }

    static List<Break> breaks(String name, Class<?> released, Class<?> current) {
        if (!Modifier.isPublic(current.getModifiers())) {
            return List.of(new Break(name, "no longer public"));
        }
        Set<String> before = members(released).map(DocumentedApi::signature).collect(Collectors.toSet());
        Set<String> now = members(current).map(DocumentedApi::signature).collect(Collectors.toSet());
        Set<String> required =
                abstractMethods(released).map(DocumentedApi::signature).collect(Collectors.toSet());
        Stream<Break> removed = members(released)
                .filter(member -> !now.contains(signature(member)))
                .map(member -> new Break(name + "." + nameOf(member), "removed: " + signature(member)));
        Stream<Break> newlyRequired = abstractMethods(current)
                .filter(method -> !released.isSealed() && !required.contains(signature(method)))
                .map(method -> new Break(
                        name + "." + nameOf(method),
                        before.contains(signature(method)) ? "no longer has a body" : "new, and has no body"));
        return Stream.concat(removed, newlyRequired).toList();
    }

    /** A record may gain components, so only the manual's examples promise its constructors. */
    private static Stream<Member> members(Class<?> type) {
        Stream<Member> inherited =
                Stream.of(type.getMethods(), type.getFields()).flatMap(Stream::of);
        Stream<Member> own = Stream.of(type.getDeclaredMethods(), type.getDeclaredConstructors())
                .flatMap(Stream::of);
        return Stream.concat(inherited, own)
                .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
                .filter(member -> !HIDDEN_METHOD.matcher(member.toString()).matches())
                .filter(member -> !member.isSynthetic() && !(type.isRecord() && member instanceof Constructor))
                .filter(member ->
                        Page.matches(OWN_TYPE, typesOf(member)).stream().noneMatch(HIDDEN.asMatchPredicate()))
                .distinct();
    }

    private static Stream<Member> abstractMethods(Class<?> type) {
        return members(type).filter(member -> Modifier.isAbstract(member.getModifiers()));
    }

    private static String signature(Member member) {
        return (Modifier.isStatic(member.getModifiers()) ? "static " : "") + nameOf(member) + typesOf(member);
    }

    private static String typesOf(Member member) {
        if (member instanceof Field field) {
            return ": " + field.getGenericType().getTypeName();
        }
        String declaration = ((Executable) member).toGenericString();
        return declaration.substring(declaration.indexOf('('))
                + (member instanceof Method method
                        ? ": " + method.getGenericReturnType().getTypeName()
                        : "");
    }

    private static String nameOf(Member member) {
        return member instanceof Constructor ? "new" : member.getName();
    }

    private static String shortName(String className) {
        return className.substring(className.lastIndexOf('.') + 1).replace('$', '.');
    }
}

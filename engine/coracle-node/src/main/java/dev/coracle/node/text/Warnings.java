package dev.coracle.node.text;

import java.util.AbstractList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** An immutable list of warning messages that also holds the {@link Reason} of each. Applications see only the messages. */
public final class Warnings extends AbstractList<String> {
    /** One message with its reason. */
    public record Warning(Reason reason, String text) {}

    private final List<Warning> entries;

    /** Creates a list of the given warnings. */
    public Warnings(List<Warning> entries) {
        this.entries = List.copyOf(entries);
    }

    /** Returns warnings that all have the same reason. */
    public static Warnings of(Reason reason, List<String> texts) {
        return new Warnings(
                texts.stream().map(text -> new Warning(reason, text)).toList());
    }

    /** Returns the given warnings with their reasons. For a plain list, the reasons are derived from the phrases. */
    public static Warnings from(List<String> texts) {
        return texts instanceof Warnings coded
                ? coded
                : new Warnings(texts.stream()
                        .map(text -> new Warning(PhraseMatcher.ofWarning(text), text))
                        .toList());
    }

    /** Joins lists of this process's own warnings. Those in a plain list have no reason, whatever they say. */
    public static Warnings join(Stream<List<String>> lists) {
        return new Warnings(lists.flatMap(
                        list -> (list instanceof Warnings coded ? coded : of(Reason.NONE, list)).entries.stream())
                .toList());
    }

    /** Returns the messages with their reasons. */
    public List<Warning> entries() {
        return entries;
    }

    /** Returns whether any warning has one of the given reasons. */
    public boolean has(Reason... reasons) {
        return entries.stream().map(Warning::reason).anyMatch(List.of(reasons)::contains);
    }

    /** Returns whether a state machine or a disk hangs. */
    public boolean hangs() {
        return has(Reason.HANGS, Reason.DISK_HANGS);
    }

    /** Returns whether a disk hangs or is full. */
    public boolean storesNothing() {
        return has(Reason.DISK_HANGS, Reason.DISK_FULL);
    }

    /** Returns the warnings that meet a condition. */
    public Warnings filter(Predicate<Warning> kept) {
        return new Warnings(entries.stream().filter(kept).toList());
    }

    /** Returns warnings with changed messages and the same reasons. */
    public Warnings reword(UnaryOperator<String> change) {
        return new Warnings(entries.stream()
                .map(each -> new Warning(each.reason, change.apply(each.text)))
                .toList());
    }

    @Override
    public String get(int index) {
        return entries.get(index).text;
    }

    @Override
    public int size() {
        return entries.size();
    }
}

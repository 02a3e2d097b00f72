package dev.coracle.store.internal.client;

import java.util.ArrayList;
import java.util.List;

/**
 * A doubly linked list whose elements hold the links, so that adding and removing need no allocation or hashing. An
 * element can be in only one list at a time. Not thread-safe.
 */
final class IntrusiveList<E extends IntrusiveList.Link<E>> {
    /** The base class of list elements. An element that is not in a list links to itself. */
    static class Link<E> {
        private Link<E> previous = this;
        private Link<E> next = this;
    }

    /** Closes the ring of elements. */
    private final Link<E> end = new Link<>();

    void add(Link<E> element) {
        element.previous = end.previous;
        element.next = end;
        end.previous.next = element;
        end.previous = element;
    }

    /** Removes an element. Does nothing if the element is not in the list. */
    void remove(Link<E> element) {
        element.previous.next = element.next;
        element.next.previous = element.previous;
        element.previous = element;
        element.next = element;
    }

    @SuppressWarnings("unchecked") // Every link but the end is an element.
    List<E> toList() {
        List<E> elements = new ArrayList<>();
        for (Link<E> link = end.next; !link.equals(end); link = link.next) {
            elements.add((E) link);
        }
        return elements;
    }
}

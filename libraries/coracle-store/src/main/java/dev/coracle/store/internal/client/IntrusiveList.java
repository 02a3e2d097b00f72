package dev.coracle.store.internal.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A doubly linked list whose elements hold the links, so that adding and removing need no allocation or hashing. An
 * element can be in only one list at a time. Not thread-safe.
 */
final class IntrusiveList<E extends IntrusiveList.Link<E>> {
    /** The base class of list elements. Both links are null while the element is not in a list. */
    abstract static class Link<E> {
        private @Nullable E previous;
        private @Nullable E next;
    }

    private @Nullable E first;
    private @Nullable E last;

    void add(E element) {
        links(element).previous = last;
        if (last == null) {
            first = element;
        } else {
            links(last).next = element;
        }
        last = element;
    }

    /** Removes an element. Does nothing if the element is not in the list. */
    @SuppressWarnings("ReferenceEquality") // Elements are deliberately compared by identity.
    void remove(E element) {
        E previous = links(element).previous;
        E next = links(element).next;
        if (previous != null) {
            links(previous).next = next;
        } else if (first == element) {
            first = next;
        }
        if (next != null) {
            links(next).previous = previous;
        } else if (last == element) {
            last = previous;
        }
        links(element).previous = null;
        links(element).next = null;
    }

    List<E> toList() {
        List<E> elements = new ArrayList<>();
        for (E element = first; element != null; element = links(element).next) {
            elements.add(element);
        }
        return elements;
    }

    /** Upcasts an element, because private fields cannot be accessed through a type variable. */
    private Link<E> links(E element) {
        return element;
    }
}

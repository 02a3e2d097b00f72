package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.GroupNames;
import java.util.Objects;

/**
 * A named stream of events. Two topics with the same name refer to the same stream.
 *
 * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
 * @param codec serializes events while they wait to be published; it must be able to read events written by earlier
 *     versions of the application
 * @param <T> the type of the events
 */
public record Topic<T>(String name, Codec<T> codec) {
    /**
     * Creates a topic.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public Topic {
        GroupNames.require("topic", name);
        Objects.requireNonNull(codec, "codec");
    }

    /**
     * Returns a topic with the given name and event codec.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static <T> Topic<T> of(String name, Codec<T> codec) {
        return new Topic<>(name, codec);
    }
}

package dev.coracle.effects;

import dev.coracle.Codec;
import dev.coracle.internal.catalogue.GroupNames;
import java.util.Objects;

/**
 * A kind of event. Topics of the same name are the same topic.
 *
 * @param name 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
 * @param codec encodes the events until they are published; it must still read those of earlier versions
 * @param <T> the events
 */
public record Topic<T>(String name, Codec<T> codec) {
    /** Checks the name. */
    public Topic {
        GroupNames.require("topic", name);
        Objects.requireNonNull(codec, "codec");
    }

    /** Creates a topic. */
    public static <T> Topic<T> of(String name, Codec<T> codec) {
        return new Topic<>(name, codec);
    }
}

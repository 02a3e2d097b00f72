package dev.coracle.internal.foundation.extension;

import dev.coracle.Codec;
import dev.coracle.MemberReport;

/**
 * A command codec that knows which level each command needs. Members and clients send a command only after the cluster
 * has made that level the minimum for all its members.
 *
 * @param <T> the type of the commands
 */
public interface LeveledCodec<T> extends Codec<T> {
    /**
     * Returns the minimum {@linkplain MemberReport#formatLevel level} that a member needs to apply the command, or 0 if
     * that level is 4 or lower. This method must be fast.
     */
    int levelOf(T command);
}

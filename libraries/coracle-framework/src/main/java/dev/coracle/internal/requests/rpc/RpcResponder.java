package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.transport.tcp.internal.spi.CallHandler.Responder;
import java.util.function.Consumer;

/** Completes one call of an {@link Rpc}. Only the first outcome counts. Thread-safe. */
public record RpcResponder<R>(WireFormat<R> format, Responder encoded) {
    public void answer(R response) {
        encoded.answer(format.encode(response));
    }

    /** Refuses the request, which must have had no effect. */
    public void refuse(String text) {
        encoded.refuse(text);
    }

    /** Reports that the request's outcome is unknown. The caller sees this as a broken connection. */
    public void unknown(String text) {
        encoded.unknown(text);
    }

    /** Returns a callback that passes a result to {@code next}, and refuses the request after any failure. */
    public <T> Reply<T> orRefusal(Consumer<T> next) {
        return ReplyCallbackFactory.of(next, failure -> refuse(failure.text()));
    }

    /** Returns a callback for a host's operation. After a failure, it reports whether the request may have taken effect. */
    public Reply<R> asHostReply() {
        return ReplyCallbackFactory.of(this::answer, failure -> {
            if (failure.certainty() == Failure.Certainty.UNKNOWN) {
                unknown(MemberIds.namingHosts(failure.text()));
            } else {
                refuse(MemberIds.namingHosts(failure.text()));
            }
        });
    }
}

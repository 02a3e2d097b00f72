package dev.coracle.cli;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/** Drops the stack trace that gRPC logs when a caller disconnects before its reply is written, which is harmless. */
final class GrpcDisconnectLogFilter extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
        boolean closed = event.getLoggerName().equals("io.grpc.netty.NettyServerHandler")
                && event.getThrowableProxy() != null
                && "Stream closed before write could take place"
                        .equals(event.getThrowableProxy().getMessage());
        return closed ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}

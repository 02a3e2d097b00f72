package dev.coracle.server.internal.base;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server's loggers. Users set levels by these names, so the names do not follow the classes and must not change. */
public final class ServerLoggers {
    public static final Logger MEMBER = LoggerFactory.getLogger("dev.coracle.examples.memstore.Memstore");
    public static final Logger STORE = LoggerFactory.getLogger("dev.coracle.examples.memstore.StoreCommand");
    public static final Logger WEB = LoggerFactory.getLogger("dev.coracle.examples.memstore.WebApi");
    public static final Logger SIGNALS = LoggerFactory.getLogger("dev.coracle.examples.Signals");

    private ServerLoggers() {}
}

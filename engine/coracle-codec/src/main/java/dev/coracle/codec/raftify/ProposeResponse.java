package dev.coracle.codec.raftify;

/**
 * The response to a raftify proposal, which {@link ProposeArgs} requests.
 *
 * @param error the error message, or an empty string on success; invalid UTF-8 is replaced
 */
public record ProposeResponse(String error) {}

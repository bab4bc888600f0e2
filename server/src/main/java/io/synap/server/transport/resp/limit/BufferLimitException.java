package io.synap.server.transport.resp.limit;

/** The requests or replies of a connection exceed a limit, which the message names. The connection must be closed. */
public final class BufferLimitException extends RuntimeException {
    public BufferLimitException(String setting) {
        super(setting, null, false, false);
    }
}

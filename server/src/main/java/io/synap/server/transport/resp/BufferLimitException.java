package io.synap.server.transport.resp;

/** The requests or replies of a connection exceed a limit, which the message names. The connection must be closed. */
final class BufferLimitException extends RuntimeException {
    BufferLimitException(String setting) {
        super(setting, null, false, false);
    }
}

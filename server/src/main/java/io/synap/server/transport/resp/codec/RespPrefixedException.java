package io.synap.server.transport.resp.codec;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** An error whose RESP prefix differs from the default prefix of its error code. */
public final class RespPrefixedException extends SynapException {

    private final String prefix;

    public RespPrefixedException(ErrorCode code, String prefix, String message) {
        super(code, message);
        this.prefix = prefix;
    }

    public static String prefixOf(SynapException error) {
        return error instanceof RespPrefixedException prefixed
                ? prefixed.prefix
                : error.code().respPrefix();
    }
}

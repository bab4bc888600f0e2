package io.synap.server.transport.resp.codec;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** An error that has another prefix in the Redis protocol than its code. */
public final class RespPrefixedException extends SynapException {

    private final String prefix;

    public RespPrefixedException(ErrorCode code, String prefix, String message) {
        super(code, message);
        this.prefix = prefix;
    }

    public static String prefixOf(SynapException error) {
        return error instanceof RespPrefixedException own
                ? own.prefix
                : error.code().respPrefix();
    }
}

package io.synap.protocol.error;

/** An error with its {@link ErrorCode}. It has no stack trace. */
public class SynapException extends RuntimeException {
    private final ErrorCode code;

    public SynapException(ErrorCode code) {
        this(code, code.message());
    }

    public SynapException(ErrorCode code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    public ErrorCode code() {
        return code;
    }
}

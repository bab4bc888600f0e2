package io.synap.protocol.rdb;

/** Thrown if RDB input is corrupt, truncated or in an unsupported format. The rest of the input cannot be read. */
public final class RdbException extends IllegalArgumentException {

    private static final long serialVersionUID = 1;

    public RdbException(String message) {
        super(message);
    }

    static RdbException damaged(String detail) {
        return new RdbException("the data is damaged: " + detail);
    }
}

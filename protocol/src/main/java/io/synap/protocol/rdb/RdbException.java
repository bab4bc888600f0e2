package io.synap.protocol.rdb;

/** The input is damaged, incomplete, or in a format that cannot be read. Nothing after that place can be read. */
public final class RdbException extends IllegalArgumentException {

    private static final long serialVersionUID = 1;

    public RdbException(String message) {
        super(message);
    }

    static RdbException damaged(String what) {
        return new RdbException("the data is damaged: " + what);
    }
}

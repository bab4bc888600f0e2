package io.synap.bench.load;

/** The reply to a control command. Arrays are not supported; integers are returned as text. */
public record ControlCommandReply(Kind kind, String text) {
    /** The type of an answer. */
    public enum Kind {
        TEXT,
        NIL,
        ERROR
    }

    static final ControlCommandReply NIL = new ControlCommandReply(Kind.NIL, "");

    public boolean isError() {
        return kind == Kind.ERROR;
    }

    public boolean isNil() {
        return kind == Kind.NIL;
    }
}

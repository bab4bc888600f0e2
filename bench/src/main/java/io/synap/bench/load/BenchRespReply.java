package io.synap.bench.load;

/** The reply to a control command. Arrays are not supported; integers are returned as text. */
public record BenchRespReply(Kind kind, String text) {
    /** The reply type. */
    public enum Kind {
        TEXT,
        NIL,
        ERROR
    }

    static final BenchRespReply NIL = new BenchRespReply(Kind.NIL, "");

    public boolean isError() {
        return kind == Kind.ERROR;
    }

    public boolean isNil() {
        return kind == Kind.NIL;
    }
}

package io.synap.server.data.script;

/** An error that a function written in Java raises in the script. */
final class LuaError extends RuntimeException {
    private final boolean isReply;

    /** Creates an error that the script receives as a string, prefixed with the source location of the call. */
    LuaError(String message) {
        this(message, /* isReply= */ false);
    }

    private LuaError(String message, boolean isReply) {
        super(message, null, false, false);
        this.isReply = isReply;
    }

    /** Creates an error that the script receives as a table with the field {@code err}. */
    static LuaError reply(String line) {
        return new LuaError(line, /* isReply= */ true);
    }

    boolean isReply() {
        return isReply;
    }

    String text() {
        return String.valueOf(getMessage());
    }
}

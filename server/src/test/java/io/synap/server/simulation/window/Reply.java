package io.synap.server.simulation.window;

/**
 * What a client has received for a request. Immutable.
 *
 * @param text the value as a Redis client shows it, or else the error or the failure of the connection
 */
record Reply(boolean succeeded, String text) {
    static Reply failure(Object reason) {
        return new Reply(false, reason.toString());
    }

    boolean is(String value) {
        return succeeded && text.equals(value);
    }
}

package io.synap.server.data.script;

import io.synap.protocol.resp.RespArguments;

/**
 * One call of a script or function.
 *
 * @param function the name of a function in the library {@code script}; empty for a script
 * @param arguments the arguments of the EVAL or FCALL command; the keys start at index 3
 * @param keyCount the number of declared keys
 * @param resp3 whether the client uses RESP3
 * @param seed the seed of {@code math.random}
 */
public record ScriptInvocation(
        LuaScript script, String function, RespArguments arguments, int keyCount, boolean resp3, long seed) {
    public static final int FIRST_KEY = 3;

    public String name() {
        return function.isEmpty() ? script.digest() : function;
    }
}

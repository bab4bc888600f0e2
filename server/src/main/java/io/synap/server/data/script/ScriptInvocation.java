package io.synap.server.data.script;

import io.synap.protocol.resp.RespArguments;

/**
 * One call of a script or function.
 *
 * @param function the name of a function of the library {@code script}; empty for a script
 * @param arguments those of the command: the keys start at index 3
 * @param resp3 the client's version of the protocol
 * @param seed of {@code math.random}
 */
public record ScriptInvocation(
        LuaScript script, String function, RespArguments arguments, int keys, boolean resp3, long seed) {
    public static final int FIRST_KEY = 3;

    public String name() {
        return function.isEmpty() ? script.digest() : function;
    }
}

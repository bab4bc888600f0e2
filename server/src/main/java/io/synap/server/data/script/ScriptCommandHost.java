package io.synap.server.data.script;

import io.synap.protocol.resp.RespArguments;

/** Executes the commands of a script. Called on the thread that runs the script. */
public interface ScriptCommandHost {
    /** Returned by {@link #call} instead of a reply: the script must yield, and retry the call when it is resumed. */
    long POSTPONED = 0;

    /**
     * Executes a command, and returns the address of its reply in the Redis protocol, which is valid until the next call. An
     * exception ends the script, and is thrown by {@link LuaInterpreter#run}.
     */
    long call(RespArguments command, boolean resp3);

    /** Returns the address of an integer reply that says whether the client may execute a command, or of an error reply. */
    long checkAcl(RespArguments command);
}

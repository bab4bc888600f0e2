package io.synap.server.data.script;

import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;

/** Registers the RESP handlers for scripts and functions. Stateless. */
public final class RespScriptFamily {
    private RespScriptFamily() {}

    /** Creates the handlers for one event loop. */
    public static void register(RespEventLoop loop, SharedScriptState scripts) {
        RespCommandTable table = loop.commands();
        ScriptRunner runner = new ScriptRunner(scripts, loop.node().newRandom());
        new RespScriptCommands(scripts, runner).register(table);
        new RespFunctionCommands(scripts, runner).register(table);
    }
}

package io.synap.server.data.script;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;

/** The RESP handlers of EVAL, EVALSHA, their read-only forms, and SCRIPT. Confined to one event loop. */
final class RespScriptCommands {
    private final SharedScriptState scripts;
    private final ScriptRunner runner;
    private final ScriptCache.Recent recent;

    RespScriptCommands(SharedScriptState scripts, ScriptRunner runner) {
        this.scripts = scripts;
        this.runner = runner;
        this.recent = scripts.cache().new Recent();
    }

    void register(RespCommandTable table) {
        table.add(ScriptDescriptors.EVAL, ScriptRunner.withKeyAuthorization(call -> eval(call, /* readOnly= */ false)));
        table.add(
                ScriptDescriptors.EVAL_RO, ScriptRunner.withKeyAuthorization(call -> eval(call, /* readOnly= */ true)));
        table.add(
                ScriptDescriptors.EVALSHA,
                ScriptRunner.withKeyAuthorization(call -> evalDigest(call, /* readOnly= */ false)));
        table.add(
                ScriptDescriptors.EVALSHA_RO,
                ScriptRunner.withKeyAuthorization(call -> evalDigest(call, /* readOnly= */ true)));
        table.add(
                ScriptDescriptors.SCRIPT,
                new SubcommandDispatcher("SCRIPT")
                        .add(
                                "LOAD",
                                3,
                                "Cache a script without running it, and return its digest.",
                                call -> call.reply()
                                        .bulk(load(call, 2, /* isScriptLoad= */ true)
                                                .digest()))
                        .add("EXISTS", -3, "Return for each digest whether its script is cached.", this::exists)
                        .add("FLUSH", -2, "Remove all scripts from the cache.", this::flush)
                        .add(
                                "KILL",
                                2,
                                "Stop the long-running script if it has not written.",
                                call -> scripts.kill(call, /* functions= */ false)));
    }

    private void eval(RespCommandContext call, boolean readOnly) {
        int keyCount = ScriptRunner.checkKeyCount(call, call.integer(2));
        LuaScript script = recent.findByCode(call.address(1), call.length(1));
        if (script == null) {
            script = load(call, 1, /* isScriptLoad= */ false);
            recent.remember(call.address(1), script);
        }
        runner.run(call, script, "", script.flags(), keyCount, readOnly);
    }

    private void evalDigest(RespCommandContext call, boolean readOnly) {
        // A digest of the wrong length gets NOSCRIPT, even if numkeys is invalid too.
        int keyCount =
                call.length(1) == ScriptCache.DIGEST_BYTES ? ScriptRunner.checkKeyCount(call, call.integer(2)) : 0;
        LuaScript script = recent.findByDigest(call.address(1), call.length(1));
        if (script == null) {
            call.reply().error("NOSCRIPT No matching script. Please use EVAL.");
        } else {
            runner.run(call, script, "", script.flags(), keyCount, readOnly);
        }
    }

    private LuaScript load(RespCommandContext call, int index, boolean isScriptLoad) {
        LuaScript script = LuaScript.of(code(call, index));
        if (scripts.cache().find(script.digest()) == null) {
            runner.interpreter().compile(script, scripts.limits());
        }
        return scripts.cache().add(script, isScriptLoad);
    }

    static byte[] code(RespCommandContext call, int index) {
        if (call.length(index) > LuaScript.BYTES_MAX) {
            throw RespCommandContext.error("a script or library can have at most " + LuaScript.BYTES_MAX + " bytes");
        }
        return call.arguments().bytes(index);
    }

    private void exists(RespCommandContext call) {
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            call.reply().integer(recent.findByDigest(call.address(i), call.length(i)) != null);
        }
    }

    private void flush(RespCommandContext call) {
        call.accessFilter().permissions().requireAll(PermissionDomain.KV, Permission.WRITE);
        if (!hasValidFlushMode(call)) {
            throw RespCommandContext.error("SCRIPT FLUSH only support SYNC|ASYNC option");
        }
        scripts.cache().clear();
        call.reply().ok();
    }

    static boolean hasValidFlushMode(RespCommandContext call) {
        return call.count() == 2 || (call.count() == 3 && (call.is(2, "SYNC") || call.is(2, "ASYNC")));
    }
}

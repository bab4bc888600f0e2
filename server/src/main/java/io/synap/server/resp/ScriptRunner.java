package io.synap.server.resp;

import io.synap.protocol.Slots;
import io.synap.protocol.memory.Memory;
import io.synap.server.command.CommandFlag;
import io.synap.server.command.CommandSpec;
import io.synap.server.command.Family;
import io.synap.server.node.Access;
import io.synap.server.script.Interpreter;
import io.synap.server.script.Invocation;
import io.synap.server.script.Output;
import io.synap.server.script.Script;
import io.synap.server.script.ScriptFlag;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Runs scripts and functions on one event loop, and passes long ones to a {@link ScriptJob}. Confined to that loop. */
final class ScriptRunner {

    private final Scripts scripts;
    private final RandomGenerator random;
    private @Nullable Interpreter interpreter;
    private @Nullable ScriptCalls calls;

    /** Compiles code while a script is suspended. */
    private @Nullable Interpreter compiler;

    ScriptRunner(Scripts scripts, RandomGenerator random) {
        this.random = random;
        this.scripts = scripts;
    }

    static boolean mayWrite(Command command) {
        CommandSpec spec = command.spec();
        return spec.family() == Family.SCRIPT && spec.keys().any() && !spec.has(CommandFlag.READONLY);
    }

    /** An interpreter that runs no script. */
    Interpreter interpreter() {
        if (interpreter == null) {
            interpreter = new Interpreter();
        }
        if (!interpreter.isSuspended()) {
            return interpreter;
        }
        if (compiler == null) {
            compiler = new Interpreter();
        }
        return compiler;
    }

    /** Checks the permissions on the declared keys before anything else, as Redis does. */
    static CommandHandler checked(CommandHandler handler) {
        return call -> {
            long last =
                    call.allowed().isAll() ? 0 : Math.min(call.integerOr(2, 0), call.count() - Invocation.FIRST_KEY);
            for (int i = 0; i < last; i++) {
                var _ = call.key(Invocation.FIRST_KEY + i);
            }
            handler.execute(call);
        };
    }

    /** The number of keys of EVAL or FCALL. */
    static int keys(Call call, long count) {
        if (count > call.count() - Invocation.FIRST_KEY) {
            throw Call.error("Number of keys can't be greater than number of args");
        }
        if (count < 0) {
            throw Call.error("Number of keys can't be negative");
        }
        return (int) count;
    }

    /**
     * @param function empty for a script
     * @param flags null for a script without a shebang
     * @param isReadCommand whether the command is one of the forms that end with _RO
     */
    void run(
            Call call,
            Script script,
            String function,
            @Nullable Set<ScriptFlag> flags,
            int keys,
            boolean isReadCommand) {
        long shards = 0;
        int slot = SameSlot.NONE;
        for (int i = Invocation.FIRST_KEY; i < Invocation.FIRST_KEY + keys; i++) {
            slot = Slots.slotOf(call.key(i), call.length(i));
            shards |= 1L << Slots.shardOfSlot(slot);
        }
        boolean readsOnly = isReadCommand || (flags != null && flags.contains(ScriptFlag.NO_WRITES));
        if (flags != null) {
            checkFlags(call, flags, isReadCommand);
        }
        if (!readsOnly && !call.hasLogSpace(CommandDispatcher.logBytes(call.arguments()))) {
            return;
        }
        Invocation invocation = new Invocation(
                script, function, call.arguments(), keys, call.reply().isResp3(), random.nextLong());
        Access access = call.access();
        boolean mayYield = !access.isInUnit();
        // It throws while another script is suspended.
        access.begin(shards, true);
        Interpreter running = interpreter();
        try {
            if (calls == null) {
                calls = new ScriptCalls(call.loop(), running.control());
            }
            calls.begin(call.caller(), readsOnly, slot, SameSlot.binds(flags));
            if (!running.run(invocation, calls, mayYield, scripts.limits())) {
                if (scripts.start(() -> new ScriptJob(call, running, function))) {
                    return;
                }
                var _ = running.resume(false);
            }
        } finally {
            call.loop().atomic().endScript();
            if (!running.isSuspended()) {
                access.commit();
            }
        }
        reply(call.reply(), running.result());
    }

    private static void checkFlags(Call call, Set<ScriptFlag> flags, boolean isReadCommand) {
        if (flags.contains(ScriptFlag.NO_CLUSTER) && call.loop().node().leadership() != null) {
            throw Call.error("Can not run script on cluster, 'no-cluster' flag is set.");
        }
        if (flags.contains(ScriptFlag.NO_WRITES)) {
            return;
        }
        if (isReadCommand) {
            throw Call.error("Can not execute a script with write flag using *_ro command.");
        }
        call.access().ensureServing();
        if (!flags.contains(ScriptFlag.ALLOW_OOM)) {
            call.access().admitEntry(1, 0, 0);
        }
    }

    static void reply(Reply reply, Output result) {
        reply.unbound();
        if (Memory.getByte(result.address()) == '-') {
            reply.error(
                    new String(Memory.toArray(result.address() + 1, result.length() - 3), StandardCharsets.ISO_8859_1));
        } else {
            reply.raw(result.address(), result.length());
        }
        result.clear();
    }
}

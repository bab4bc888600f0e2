package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RetrySafety;
import java.util.List;
import java.util.Locale;

/** Scripts and functions; part of {@link CommandCatalogue}. Each command that a script calls needs its own permissions. */
final class ScriptCommandCatalogue {
    private static final KeySpec KEYS = KeySpec.NONE.counted(2);

    static final List<CommandSpec> ALL = List.of(
            run("EVAL", "Runs a Lua script."),
            run("EVALSHA", "Runs a cached Lua script by its digest."),
            run("FCALL", "Runs a function."),
            read("EVAL_RO", "Runs a Lua script that only reads."),
            read("EVALSHA_RO", "Runs a cached Lua script that only reads."),
            read("FCALL_RO", "Runs a function that only reads."),
            command("SCRIPT", "Loads, finds, removes and stops scripts.").redis("SCRIPT", -2, KeySpec.NONE),
            command("FUNCTION", "Loads, lists, removes and stops functions.").redis("FUNCTION", -2, KeySpec.NONE));

    private ScriptCommandCatalogue() {}

    private static CommandSpec run(String name, String summary) {
        return command(name, summary)
                .redis(name, -3, KEYS, CommandFlag.NOSCRIPT)
                .retried(RetrySafety.NEVER);
    }

    private static CommandSpec read(String name, String summary) {
        return command(name, summary).redis(name, -3, KEYS, CommandFlag.READONLY, CommandFlag.NOSCRIPT);
    }

    private static CommandSpec command(String name, String summary) {
        return CommandSpec.other(
                        CommandFamily.SCRIPT, Permission.READ, "script." + name.toLowerCase(Locale.ROOT), summary)
                .unnamed();
    }
}

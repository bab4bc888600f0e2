package io.synap.server.data.script;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.RetrySafety;
import java.util.Locale;

/** The commands on scripts and functions. Each command that a script calls needs its own permissions. Immutable. */
public final class ScriptDescriptors {
    /** Argument 2 is {@code numkeys}, and the keys follow it. */
    private static final KeySpec KEYS = KeySpec.NONE.withNumKeysAt(2);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SCRIPT);

    static final CommandSpec EVAL = writingScriptCommand("EVAL", "Runs a Lua script.");
    static final CommandSpec EVALSHA = writingScriptCommand("EVALSHA", "Runs a cached Lua script by its digest.");
    static final CommandSpec FCALL = writingScriptCommand("FCALL", "Runs a function.");
    static final CommandSpec EVAL_RO = readOnlyScriptCommand("EVAL_RO", "Runs a Lua script that only reads.");
    static final CommandSpec EVALSHA_RO =
            readOnlyScriptCommand("EVALSHA_RO", "Runs a cached Lua script that only reads.");
    static final CommandSpec FCALL_RO = readOnlyScriptCommand("FCALL_RO", "Runs a function that only reads.");
    static final CommandSpec SCRIPT =
            command("SCRIPT", "Loads, finds, removes and stops scripts.").redis("SCRIPT", -2, KeySpec.NONE);
    static final CommandSpec FUNCTION = command("FUNCTION", "Loads, lists, removes and stops functions.")
            .redis("FUNCTION", -2, KeySpec.NONE)
            .audited(
                    AuditRule.ofSubcommand("FLUSH", AuditRule.Kind.DESTRUCTIVE, "function.flush"),
                    AuditRule.ofSubcommand("DELETE", AuditRule.Kind.DESTRUCTIVE, "function.delete", "library"),
                    AuditRule.ofSubcommand("RESTORE", AuditRule.Kind.ADMINISTRATIVE, "function.restore"),
                    AuditRule.ofSubcommand("LOAD", AuditRule.Kind.ADMINISTRATIVE, "function.load"));

    private ScriptDescriptors() {}

    private static CommandSpec writingScriptCommand(String name, String summary) {
        return command(name, summary)
                .redis(name, -3, KEYS, RedisCommandFlag.NOSCRIPT)
                .with(CommandTrait.RETURNS_DATA)
                .withRetrySafety(RetrySafety.NEVER);
    }

    private static CommandSpec command(String name, String summary) {
        return ALL.declare(Permission.READ, "script." + name.toLowerCase(Locale.ROOT), summary)
                .notCallableByName();
    }

    private static CommandSpec readOnlyScriptCommand(String name, String summary) {
        return command(name, summary)
                .redis(name, -3, KEYS, RedisCommandFlag.READONLY, RedisCommandFlag.NOSCRIPT)
                .with(CommandTrait.RETURNS_DATA);
    }
}

package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Runs Lua scripts and arbitrary Redis data commands, such as bitmap, HyperLogLog and geospatial commands. Thread-safe,
 * immutable.
 */
public final class RedisCalls {
    private static final Command CALL = Command.inSession("redis.call");
    private static final Command CALL_RO = Command.repeatable("redis.call_ro");
    private static final Command EVAL = Command.inSession("script.eval");

    private final CollectionCommandSender<String> commandSender;

    public RedisCalls(Caller caller) {
        commandSender = new CollectionCommandSender<>(caller, Codec.text());
    }

    /** Executes a command, such as {@code call("PFADD", "visitors", "ann")}, and returns its reply. */
    public CompletionStage<Value> call(String... command) {
        return commandSender.call(
                CALL, Arguments.none().texts("args", List.of(command)), result -> result.get("result"));
    }

    /** Like {@link #call}, for a read-only command, which a replica can also serve. */
    public CompletionStage<Value> read(String... command) {
        return commandSender.call(
                CALL_RO, Arguments.none().texts("args", List.of(command)), result -> result.get("result"));
    }

    /** Runs a Lua script atomically, and returns its result. */
    public CompletionStage<Value> eval(String script, List<String> keys, List<String> arguments) {
        return commandSender.call(
                EVAL,
                Arguments.none().text("script", script).texts("keys", keys).texts("args", arguments),
                result -> result.get("result"));
    }
}

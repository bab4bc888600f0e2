package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Scripts, and every other data command of the Redis protocol, such as those of bitmaps, HyperLogLogs and places. Thread-safe, immutable. */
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
        return commandSender.call(CALL, Arguments.none().texts("args", List.of(command)), result -> result.get("result"));
    }

    /** As {@link #call}, for a command that only reads. A replica answers it too. */
    public CompletionStage<Value> read(String... command) {
        return commandSender.call(CALL_RO, Arguments.none().texts("args", List.of(command)), result -> result.get("result"));
    }

    /** Runs a Lua script as one step, and returns its result. */
    public CompletionStage<Value> eval(String script, List<String> keys, List<String> arguments) {
        return commandSender.call(
                EVAL,
                Arguments.none().text("script", script).texts("keys", keys).texts("args", arguments),
                result -> result.get("result"));
    }
}

package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import java.util.Collection;
import java.util.concurrent.CompletionStage;

/** Estimates of the number of distinct elements, with a standard error of 0.81 %. Thread-safe, immutable. */
public final class HyperLogLogs<V> {
    private static final Command PFADD = Command.inSession("hyperloglog.pfadd");
    private static final Command PFCOUNT = Command.repeatable("hyperloglog.pfcount");
    private static final Command PFMERGE = Command.inSession("hyperloglog.pfmerge");

    private final CollectionCommandSender<V> commandSender;

    public HyperLogLogs(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Returns whether the estimate may have changed. */
    public CompletionStage<Boolean> add(String key, Collection<? extends V> elements) {
        return commandSender.call(
                PFADD,
                CollectionCommandSender.keyArguments(key).bytesList("elements", commandSender.encodeAll(elements)),
                result -> result.get("added").integer() > 0);
    }

    public CompletionStage<Long> count(String key) {
        return commandSender.call(
                PFCOUNT,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("count").integer());
    }

    /** Adds the elements of the sources to the destination, and returns its estimate. */
    public CompletionStage<Long> merge(String destination, Collection<String> sources) {
        return commandSender.call(
                PFMERGE,
                Arguments.none().text("destination", destination).texts("sources", sources),
                result -> result.get("count").integer());
    }
}

package io.synap.server.data.transaction;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.wire.TransactionSteps;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import java.util.List;

/** A validated and authorized step of a transaction. Immutable. */
sealed interface PlannedStep {
    /** The name by which the client has called it. */
    String name();

    /** The shards that follow from the request alone, and so are the same for each retry; bit i is shard i. */
    long shards();

    /**
     * @param effective the carried Redis command of a pass-through such as {@code redis.call}, otherwise the command's own
     * @param names its keys, queues, rooms, topics, exclusive groups or channels
     * @param bytes the approximate size of its arguments
     * @param usesUnnamedKeys whether it can use any key, as a script can
     */
    record Command(
            CommandRegistry.Entry command,
            CommandSpec effective,
            JsonObjectReader payload,
            List<byte[]> names,
            CommandShards commandShards,
            long bytes,
            boolean usesUnnamedKeys)
            implements PlannedStep {
        @Override
        public String name() {
            return command.spec().name();
        }

        @Override
        public long shards() {
            return commandShards.mask();
        }
    }

    /** A {@code transaction.require}. */
    record Requirement(Condition condition) implements PlannedStep {
        @Override
        public String name() {
            return TransactionSteps.REQUIRE;
        }

        @Override
        public long shards() {
            return condition.shards();
        }
    }
}

package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.wire.TransactionSteps;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The shards in which a request can conflict with a direct one, as far as a follower can tell without running its handler. Immutable.
 *
 * <p>Topics count as no shard, because the rooms of their partitions have no direct route.
 *
 * @param mask bit i is shard i
 * @param hasHiddenConflicts whether a request for other shards, or for none, can depend on this one
 */
public record RequestShards(long mask, boolean hasHiddenConflicts) {
    public static final RequestShards UNKNOWN = new RequestShards(-1L, /* hasHiddenConflicts= */ true);
    private static final RequestShards NONE = new RequestShards(0, /* hasHiddenConflicts= */ false);

    /** The commands that carry any other command, and declare no names or writes of their own. */
    private static final Set<String> CARRIERS = Set.of("server.call", "server.mcp");

    /** Whether a late execution of the command can change data. */
    public static boolean writes(CommandSpec command) {
        return command.mayWrite() || command.permission() != Permission.READ || CARRIERS.contains(command.name());
    }

    /** Whether the result of {@link #of} depends on the payload. */
    public static boolean mayReadNames(CommandSpec command) {
        return declaresNames(command)
                || command.family() == CommandFamily.SCRIPT
                || command.family() == CommandFamily.JOB
                || command.name().startsWith("redis.call")
                || command.name().equals("transaction.run");
    }

    private static boolean declaresNames(CommandSpec command) {
        return command.resourceArguments().stream().anyMatch(RequestShards::isSharded);
    }

    private static boolean isSharded(CommandSpec.ResourceArgument argument) {
        return switch (argument.resource()) {
            case KEY, QUEUE, ROOM -> true;
            case TOPIC, GROUP, CHANNEL, PROJECT -> false;
        };
    }

    /** Reads the names of a request. A missing or malformed name yields {@link #UNKNOWN}. */
    public static RequestShards of(CommandSpec command, JsonObjectReader payload, ShardGroupTopology topology) {
        return command.name().equals("transaction.run")
                ? ofTransaction(payload, topology)
                : ofCommand(command, payload, topology);
    }

    private static RequestShards ofCommand(CommandSpec command, JsonObjectReader payload, ShardGroupTopology topology) {
        if (command.name().startsWith("transaction.") || CARRIERS.contains(command.name())) {
            return UNKNOWN;
        }
        if (command.name().startsWith("redis.call")) {
            return ofRedisCommand(payload.find("args"));
        }
        if (command.family() == CommandFamily.SCRIPT) {
            return ofScript(payload.find("keys"), topology);
        }
        if (command.family() == CommandFamily.JOB) {
            // The payload of a REST request lacks the names in its path.
            return payload.has(JobRunFields.TYPE) || payload.has(JobRunFields.ID) ? ofJob(payload) : UNKNOWN;
        }
        if (!declaresNames(command)) {
            boolean mayUseAnyName = switch (command.domain()) {
                case KV, QUEUE -> true;
                case STREAM -> command.family() == CommandFamily.STREAM;
                case PUBSUB, LOGS, ADMIN, CLUSTER, REPLAY, SESSIONS -> false;
            };
            return mayUseAnyName ? UNKNOWN : NONE;
        }
        RequestShards shards = NONE;
        for (CommandSpec.ResourceArgument argument : command.resourceArguments()) {
            if (isSharded(argument)) {
                shards = shards.and(ofNames(payload.find(argument.argument()), command.domain()));
            }
        }
        return shards;
    }

    /**
     * The shard of a job command's queue, which follows from its type or its id. An id without a type belongs to the
     * shard of the job types, and so does a malformed request, whose handler refuses it.
     */
    public static RequestShards ofJob(JsonObjectReader payload) {
        String type = payload.displayText(JobRunFields.TYPE.name());
        String id = payload.displayText(JobRunFields.ID.name());
        if (type == null && id != null) {
            type = JobStorageNames.typeOfId(id);
        }
        String queue = JobStorageNames.queueOf(type == null ? "" : type);
        return ofName(queue.getBytes(StandardCharsets.UTF_8), PermissionDomain.QUEUE);
    }

    private static RequestShards ofTransaction(JsonObjectReader payload, ShardGroupTopology topology) {
        JsonNode steps = payload.find("commands");
        if (steps == null || !steps.isArray()) {
            return UNKNOWN;
        }
        RequestShards shards = NONE;
        for (JsonNode step : steps) {
            if (step.path("command").asText().equals(TransactionSteps.REQUIRE)) {
                shards = shards.and(ofCondition(step.path("payload")));
                continue;
            }
            CommandSpec command = CommandCatalogue.find(step.path("command").asText());
            RequestShards ofStep = command == null || !step.path("payload").isObject()
                    ? UNKNOWN
                    : ofCommand(command, JsonObjectReader.of(step.path("payload")), topology);
            // A step without a shard, such as a topic publish, could be overtaken by a request of the same kind.
            shards = shards.and(ofStep.mask == 0 ? UNKNOWN : ofStep);
        }
        for (String watch : List.of("watch", "watch_rooms", "watch_receipts")) {
            JsonNode names = payload.find(watch);
            shards = names == null ? shards : shards.and(ofNames(names, PermissionDomain.STREAM));
        }
        return shards;
    }

    /** A condition on an offset has no key. Like the commands of its group, it counts as unknown. */
    private static RequestShards ofCondition(JsonNode payload) {
        return payload.isEmpty() ? NONE : ofName(payload.path("key"), PermissionDomain.KV);
    }

    /** A script runs in the group of its keys, and can use every shard of that group. */
    private static RequestShards ofScript(@Nullable JsonNode keys, ShardGroupTopology topology) {
        long declared = keys == null ? 0 : ofNames(keys, PermissionDomain.KV).mask;
        if (declared == 0) {
            // It can change the script cache, on which the scripts for all groups depend.
            return UNKNOWN;
        }
        return topology.isInOneGroup(declared)
                ? new RequestShards(
                        declared | topology.shardsOf(topology.owner(Long.numberOfTrailingZeros(declared))),
                        /* hasHiddenConflicts= */ false)
                : UNKNOWN;
    }

    private static RequestShards ofRedisCommand(@Nullable JsonNode arguments) {
        CommandSpec command = arguments == null
                ? null
                : CommandCatalogue.ofRedis(arguments.path(0).asText().toUpperCase(Locale.ROOT));
        if (arguments == null
                || command == null
                || !command.keys().hasKeys()
                || command.keys().hasMovableKeys()) {
            return UNKNOWN;
        }
        KeySpec keys = command.keys();
        int last = keys.last() < 0 ? arguments.size() + keys.last() : keys.last();
        RequestShards shards = NONE;
        for (int index = keys.first(); index <= last; index += keys.step()) {
            shards = shards.and(ofName(arguments.path(index), command.domain()));
        }
        return shards;
    }

    /** A field holds one name, a list of names, or key-value pairs as an object or a list. */
    private static RequestShards ofNames(@Nullable JsonNode field, PermissionDomain domain) {
        if (field == null || !field.isContainerNode()) {
            return field == null ? UNKNOWN : ofName(field, domain);
        }
        if (field.has("value_base64")) {
            return UNKNOWN;
        }
        RequestShards shards = NONE;
        if (field.isObject()) {
            for (var pair : field.properties()) {
                shards = shards.and(ofName(pair.getKey().getBytes(StandardCharsets.UTF_8), domain));
            }
            return shards;
        }
        for (JsonNode element : field) {
            JsonNode name = element.isObject() ? element.path("key") : element.isArray() ? element.path(0) : element;
            shards = shards.and(ofName(name, domain));
        }
        return shards;
    }

    private static RequestShards ofName(JsonNode name, PermissionDomain domain) {
        if (name instanceof BinaryNode binary) {
            return ofName(binary.binaryValue(), domain);
        }
        return name.isTextual() ? ofName(name.textValue().getBytes(StandardCharsets.UTF_8), domain) : UNKNOWN;
    }

    private static RequestShards ofName(byte[] name, PermissionDomain domain) {
        return new RequestShards(1L << HashSlots.shardOf(name), mayBePartition(name, domain));
    }

    /** Whether this can be the room of a topic's partition, which the commands of that topic use without naming it. */
    private static boolean mayBePartition(byte[] name, PermissionDomain domain) {
        return domain == PermissionDomain.STREAM && TopicPartitioner.partitionOfRoom(name) >= 0;
    }

    private RequestShards and(RequestShards other) {
        return new RequestShards(mask | other.mask, hasHiddenConflicts || other.hasHiddenConflicts);
    }
}

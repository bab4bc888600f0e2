package io.synap.server.core.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.command.JobRunFields;
import io.synap.extension.storage.JobStorageNames;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandSpec.ResourceArgument;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespWords;
import io.synap.protocol.wire.TransactionSteps;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonArgumentParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The shards of a request, derived from its descriptor and its arguments without running its handler. Immutable.
 *
 * <p>A request is routed by its {@link #mask}, and ordered against other requests by its {@link #possibleShards}. They
 * differ if the shards depend on stored state, as those of a topic, a scan or a script do, or if a name is malformed, or
 * required and missing. No method throws: the handler reports an invalid request.
 *
 * <p>An exact mask omits two kinds of shards, which are always in the shard group of the mask: those in which a write
 * evicts keys, and those of the exclusive groups that a request reaches through their room.
 *
 * @param mask the shards of the names in the request; bit i is shard i
 * @param isExact whether the request uses no other shard
 */
public record CommandShards(long mask, boolean isExact) {
    /** The request uses no shard. */
    public static final CommandShards NONE = new CommandShards(0, /* isExact= */ true);

    /** The request may use any shard. */
    public static final CommandShards UNKNOWN = new CommandShards(0, /* isExact= */ false);

    private static final String TRANSACTION = "transaction.run";
    private static final List<String> WATCHES = List.of("watch", "watch_rooms", "watch_receipts");

    /** The commands whose {@code args} are a Redis command. */
    private static final Set<String> REDIS_CALLS = Set.of("redis.call", "redis.call_ro");

    /** The commands that need no data themselves, but carry any other command. */
    private static final Set<String> CARRIERS = Set.of("server.call", "server.mcp");

    /** Returns the shards that the request may use: all of them, unless the mask is exact. */
    public long possibleShards() {
        return isExact ? mask : -1L;
    }

    /** Returns the shards of a request with a JSON payload. */
    public static CommandShards of(CommandSpec command, JsonObjectReader payload) {
        if (command.writes() && payload.has(CommonCommandFields.CLIENT_ID)) {
            // The write is queued in an open transaction, which is executed where its other writes are.
            return UNKNOWN;
        }
        return command.name().equals(TRANSACTION) ? ofTransaction(payload) : ofCommand(command, payload);
    }

    /** Returns the mask of a request in the Redis protocol, without allocation. */
    public static long maskOf(KeySpec keys, RespArguments arguments) {
        if (keys.hasAtMostOneKey()) {
            int key = keys.first();
            return key == 0 || key >= arguments.count() ? 0 : maskOf(arguments, key);
        }
        return keys.fold(arguments, 0, 0, (mask, words, key) -> mask | maskOf(words, key));
    }

    private static long maskOf(RespArguments arguments, int key) {
        return 1L << HashSlots.shardOf(arguments.address(key), arguments.length(key));
    }

    /** Returns the mask of one key, queue, room or exclusive group. */
    public static long maskOf(byte[] name) {
        return 1L << HashSlots.shardOf(name);
    }

    /** Like {@link #maskOf(byte[])}, without allocation. */
    public static long maskOf(NativeByteString name) {
        return 1L << HashSlots.shardOf(name.address(), name.length());
    }

    /**
     * Returns those of these shards that a follower's own leader may write without returning the request. That leader
     * forwards a relayed request, and it sends RPCs for a command that spans groups.
     */
    public long writtenThroughLeader(CommandSpec command, boolean isRelayed, ShardGroupTopology topology) {
        // Accounts and settings must stay changeable while a group is down.
        boolean isAdministration =
                command.family() == CommandFamily.SERVER && command.domain() == PermissionDomain.ADMIN;
        boolean changesData = !isAdministration && (command.mayWrite() || command.permission() != Permission.READ);
        boolean mayWrite = changesData || CARRIERS.contains(command.name());
        boolean spansGroups =
                mask == 0 ? command.writes() && command.has(CommandTrait.ON_ALL_NAMES) : !topology.isInOneGroup(mask);
        return mayWrite && (isRelayed || spansGroups) ? possibleShards() : 0;
    }

    /** Whether a payload can tell more about the shards of this command than its descriptor does. */
    public static boolean dependsOnPayload(CommandSpec command) {
        return command.resourceArguments().stream().anyMatch(CommandShards::isSharded)
                || command.family() == CommandFamily.JOB
                || command.name().equals(TRANSACTION)
                || REDIS_CALLS.contains(command.name());
    }

    private static CommandShards ofCommand(CommandSpec command, JsonObjectReader payload) {
        if (REDIS_CALLS.contains(command.name())) {
            return ofRedisCall(new JsonWords(field(payload, "args")));
        }
        if (command.family() == CommandFamily.JOB) {
            return ofJob(payload);
        }
        // An open transaction and its watches are kept by the leader that the client has reached.
        if (command.name().startsWith("transaction.")) {
            return UNKNOWN;
        }
        CommandShards shards = ofUnnamed(command);
        for (ResourceArgument argument : nameArguments(command)) {
            if (isSharded(argument) && (argument.field().required() || payload.has(argument.field()))) {
                JsonNode names = field(payload, argument.argument());
                shards = shards.and(holdsOneName(argument) ? ofName(names) : ofAll(namesIn(names)));
            }
        }
        return shards;
    }

    /** Returns the shards of a command whose names have been decoded. */
    public static CommandShards ofNames(CommandSpec command, List<byte[]> names) {
        long mask = 0;
        if (nameArguments(command).stream().allMatch(CommandShards::isSharded)) {
            for (byte[] name : names) {
                mask |= maskOf(name);
            }
        }
        return new CommandShards(mask, ofUnnamed(command).isExact);
    }

    /** Returns {@link #UNKNOWN} if a command can use shards that no argument names, and otherwise {@link #NONE}. */
    private static CommandShards ofUnnamed(CommandSpec command) {
        boolean hasNames =
                command.keys().hasKeys() || !command.resourceArguments().isEmpty();
        boolean usesUnnamedShards = switch (command.family()) {
            case SCRIPT, TOPIC, GROUP, JOB -> true;
            case PUBSUB, CONNECTION -> false;
            // Configuring a room can change its exclusive groups.
            case STREAM -> !hasNames || command.permission() == Permission.CONFIGURE;
            // The patterns of SORT refer to other keys.
            case KV, KEY, HASH, LIST, SET, SORTED_SET, GEO, BITMAP, HYPERLOGLOG, QUEUE, PRESENCE ->
                !hasNames || command.redisName().startsWith("SORT");
            case LOGS, SERVER -> command.needsData() || CARRIERS.contains(command.name());
        };
        return usesUnnamedShards ? UNKNOWN : NONE;
    }

    /** A transaction uses the shards of its steps and of its watches. Without any, a session needs one for its reply. */
    private static CommandShards ofTransaction(JsonObjectReader payload) {
        JsonNode steps = field(payload, "commands");
        CommandShards shards = steps.isArray() ? NONE : UNKNOWN;
        for (JsonNode step : steps) {
            shards = shards.and(ofStep(step.path("command").asText(), step.path("payload")));
        }
        for (String watch : WATCHES) {
            shards = payload.has(watch) ? shards.and(ofAll(namesIn(field(payload, watch)))) : shards;
        }
        return shards.unknownIfNone();
    }

    private static CommandShards ofStep(String name, JsonNode payload) {
        if (name.equals(TransactionSteps.REQUIRE)) {
            if (payload.has("group_id")) {
                return ofName(payload.path("group_id")).and(UNKNOWN);
            }
            return payload.isEmpty() ? NONE : ofName(payload.path("key"));
        }
        CommandSpec command = CommandCatalogue.find(name);
        // A step without a shard, such as a channel's message, must keep its order with requests of the same kind.
        return command == null || !payload.isObject()
                ? UNKNOWN
                : ofCommand(command, JsonObjectReader.of(payload)).unknownIfNone();
    }

    /**
     * Returns the shard of a job command's queue, which follows from its type or its id. An id without a type belongs to
     * the shard of the types without a hash tag.
     */
    public static CommandShards ofJob(JsonObjectReader payload) {
        String type = payload.displayText(JobRunFields.TYPE.name());
        String id = payload.displayText(JobRunFields.ID.name());
        if (type == null && id != null) {
            type = Objects.requireNonNullElse(JobStorageNames.typeOfId(id), "");
        }
        return type == null ? UNKNOWN : ofName(TextNode.valueOf(JobStorageNames.queueOf(type)));
    }

    private static CommandShards ofRedisCall(JsonWords words) {
        CommandSpec command = CommandCatalogue.ofRedis(words.text(0).toUpperCase(Locale.ROOT));
        if (command == null) {
            return UNKNOWN;
        }
        List<JsonNode> keys = new ArrayList<>();
        var _ = command.keys().fold(words, 0, 0, (result, _, key) -> {
            keys.add(words.array().path(key));
            return result;
        });
        // An option in base64 can hide a key.
        boolean mayHideKeys = command.keys().hasMovableKeys() && words.hasObjects();
        return mayHideKeys ? UNKNOWN : ofUnnamed(command).and(ofAll(keys)).unknownIfNone();
    }

    /** Returns the arguments with a command's own names. A consumer group is stored with its room. */
    public static List<ResourceArgument> nameArguments(CommandSpec command) {
        List<ResourceArgument> all = command.resourceArguments();
        return all.size() <= 1
                ? all
                : all.stream()
                        .filter(argument -> argument.resource() != ResourceKind.GROUP)
                        .toList();
    }

    /** A channel has no shard, and the shards of a topic depend on its partition count. */
    private static boolean isSharded(ResourceArgument argument) {
        return switch (argument.resource()) {
            case KEY, QUEUE, ROOM, GROUP -> true;
            case TOPIC, CHANNEL, PROJECT -> false;
        };
    }

    private static boolean holdsOneName(ResourceArgument argument) {
        return argument.field().type().kind().equals(JsonType.STRING.kind());
    }

    /** Returns the names in a field, which holds one name, a list of names, or key-value pairs in any form. */
    public static List<JsonNode> namesIn(JsonNode field) {
        List<JsonNode> names = new ArrayList<>();
        if (field.isObject()) {
            field.fieldNames().forEachRemaining(name -> names.add(TextNode.valueOf(name)));
            return names;
        }
        for (JsonNode element : field.isArray() ? field : List.of(field)) {
            names.add(element.isObject() ? element.path("key") : element.isArray() ? element.path(0) : element);
        }
        return names;
    }

    private static CommandShards ofAll(List<JsonNode> names) {
        CommandShards shards = NONE;
        for (JsonNode name : names) {
            shards = shards.and(ofName(name));
        }
        return shards;
    }

    private static CommandShards ofName(JsonNode name) {
        if (name instanceof BinaryNode binary) {
            return new CommandShards(maskOf(binary.binaryValue()), /* isExact= */ true);
        }
        return name.isTextual()
                ? new CommandShards(maskOf(name.textValue().getBytes(UTF_8)), /* isExact= */ true)
                : UNKNOWN;
    }

    private static JsonNode field(JsonObjectReader payload, String name) {
        JsonNode value = payload.find(name);
        return value == null ? MissingNode.getInstance() : value;
    }

    private CommandShards and(CommandShards other) {
        return new CommandShards(mask | other.mask, isExact && other.isExact);
    }

    private CommandShards unknownIfNone() {
        return mask == 0 ? UNKNOWN : this;
    }

    /** The arguments of a Redis command as a JSON array. */
    private record JsonWords(JsonNode array) implements RespWords {
        private static final Pattern COUNT = Pattern.compile("\\d{1,9}");

        String text(int index) {
            return JsonArgumentParser.plainText(array.path(index));
        }

        boolean hasObjects() {
            return array.valueStream().anyMatch(JsonNode::isObject);
        }

        @Override
        public int count() {
            return array.size();
        }

        @Override
        public boolean is(int index, String upperCaseWord) {
            return text(index).equalsIgnoreCase(upperCaseWord);
        }

        @Override
        public long integerOrZero(int index) {
            return COUNT.matcher(text(index)).matches() ? Long.parseLong(text(index)) : 0;
        }
    }
}
